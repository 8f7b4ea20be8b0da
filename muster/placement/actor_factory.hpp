#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/placement/erased_message.hpp"
#include "muster/placement/stop_notice.hpp"

namespace muster::placement {

/// Reports that the actor for `key` has stopped and has been destroyed. A key names one entity or singleton.
struct actor_ended {
  static constexpr bool skips_dead_letter = true;  // no dead letter is made if the receiver has stopped

  std::string key;
  actor_incarnation incarnation;
};

/// The functions that a `region` needs for one actor class. A region runs singletons or entities on this node.
struct actor_factory {
  /// Creates the actor for a key, without running user code. Returns its *cell*, the object that holds the mailbox and
  /// runs the user's instance. When the actor has ended, `region` gets an `actor_ended`.
  std::function<boost::intrusive_ptr<actor_kernel::cell>(actor_kernel::cell::init_args args, std::string_view key,
                                                         const actor_ref<actor_ended>& region)>
      make_cell;
  /// Restores the type of a message from the mailbox, and passes the message to the actor.
  erased_message::deliver_function deliver{nullptr};
  /// Passes a `stop_notice` to the actor, if it accepts that message. Call it in the actor's turn.
  void (*notify)(actor_kernel::cell& actor){nullptr};
};

/// Creates the instances of the actor class for one key: one at the start, and one at each restart. This object is
/// destroyed after the last instance, so its destructor sends `actor_ended` to the region. The region could `watch` the
/// actor instead, but that would increase the memory for each actor by a third.
template <typename M, typename Make>
class keyed_factory final : public actor_kernel::instance_factory<M> {
 public:
  keyed_factory(std::shared_ptr<const Make> make_instance, actor_ended notice, actor_ref<actor_ended> region)
      : make_{std::move(make_instance)}, notice_{std::move(notice)}, region_{std::move(region)} {}
  ~keyed_factory() override { region_.tell(std::move(notice_)); }

  [[nodiscard]] std::unique_ptr<actor<M>> make() override { return (*make_)(notice_.key); }
  [[nodiscard]] bool can_restart() const noexcept override { return true; }

 private:
  const std::shared_ptr<const Make> make_;
  actor_ended notice_;
  const actor_ref<actor_ended> region_;
};

/// A factory for actors of the class A that get messages of type T. `make(key)` returns an instance.
template <typename T, actor_class A, typename Make>
[[nodiscard]] actor_factory make_factory(Make make) {
  using actor_message = typename A::message_type;
  static_assert(actor_kernel::accepts_message<actor_message, T>,
                "the actor must accept every message that can be sent to it");
  auto make_cell = [shared_make = std::make_shared<const Make>(std::move(make))](
                       actor_kernel::cell::init_args args, std::string_view key, const actor_ref<actor_ended>& region) {
    args.actor_type = actor_kernel::compiler_name<A>();
    auto factory =
        actor_kernel::make_as<actor_kernel::instance_factory<actor_message>, keyed_factory<actor_message, Make>>(
            shared_make, actor_ended{std::string{key}, args.incarnation}, region);
    return boost::intrusive_ptr<actor_kernel::cell>{
        new actor_kernel::typed_cell<actor_message>{std::move(args), std::move(factory)}};
  };
  const auto notify = []([[maybe_unused]] actor_kernel::cell& actor) {
    if constexpr (actor_kernel::accepts_message<actor_message, stop_notice>) {
      static_cast<actor_kernel::typed_cell<actor_message>&>(actor).receive(
          actor_kernel::widen<actor_message>(stop_notice{}));
    }
  };
  return {std::move(make_cell), &deliver_as<actor_kernel::with_calls<T>, actor_message>, notify};
}

}  // namespace muster::placement
