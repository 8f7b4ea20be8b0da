#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "muster/cluster/forwarder.hpp"
#include "muster/placement/erased_message.hpp"
#include "muster/placement/slots.hpp"

namespace muster::placement {

class dispatcher;

/// What an `actor_ref` to a singleton or to an entity points to. A string, the *key*, identifies the actor. The
/// ref target stands for whichever actor currently runs for that key, on any node, so the ref target itself never
/// stops.
class key_target final : public actor_kernel::ref_target, public cluster::forwarder {
 public:
  /// The function that `find_acceptor` delegates to. For a message type A that the ref takes, it returns a pointer to
  /// `accept<A>` (below), which sends such a message. For any other type it returns null.
  using acceptor_finder = actor_kernel::erased_acceptor (*)(const actor_kernel::message_type&) noexcept;
  /// Returns the message type with this name if the ref takes it, or else null.
  using type_finder = const actor_kernel::message_type* (*)(std::string_view name) noexcept;
  struct accepted_types {
    acceptor_finder find_acceptor{nullptr};
    type_finder find_type{nullptr};
  };

  template <typename T>
  [[nodiscard]] static const actor_kernel::message_type* find_type(std::string_view name) noexcept {
    if constexpr (actor_kernel::is_variant<T>) {
      return [&]<typename... As>(std::type_identity<std::variant<As...>>) {
        const actor_kernel::message_type* found = nullptr;
        (void)(((found = find_type<As>(name)) != nullptr) || ...);
        return found;
      }(std::type_identity<T>{});
    } else {
      return name == message_name<T> ? &actor_kernel::type_of<T> : nullptr;
    }
  }

  /// `region_dispatcher` routes this node's messages for the singleton, or for all entities of this kind.
  key_target(std::shared_ptr<dispatcher> region_dispatcher, std::string_view key);

  template <typename A>
  static actor_kernel::tell_outcome accept(ref_target& to, A&& content, actor_kernel::send_mode mode) {
    if constexpr (actor_kernel::is_variant<A>) {
      return actor_kernel::accept_by_alternative<A>(to, std::forward<A>(content), mode);
    } else {
      auto item = actor_kernel::make_as<erased_message, typed_message<A>>(std::forward<A>(content));
      item->request = mode.request;
      return static_cast<key_target&>(to).send(item, mode.refusal);
    }
  }

  /// Always returns the local node, even if the actor runs on another node.
  [[nodiscard]] actor_node node() const override;
  [[nodiscard]] const actor_kernel::kernel_state& kernel() const noexcept override;
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(
      const actor_kernel::message_type& type) const noexcept override;
  [[nodiscard]] actor_kernel::tell_outcome offer_undecoded(std::unique_ptr<actor_kernel::undecoded_message>& message,
                                                           actor_kernel::cell& spare) override;
  [[nodiscard]] actor_kernel::ref_target_ptr mailbox_owner() override;
  [[nodiscard]] std::optional<actor_kernel::wait_key> backpressure() const override;
  [[nodiscard]] bool stands_for_key() const noexcept override { return true; }
  void count_ask(const error* failure) const noexcept override;
  [[nodiscard]] bool is_stopped() const noexcept override { return false; }
  void queue_mark(std::unique_ptr<actor_kernel::envelope> mark) override;
  void handle_credit() override;
  void add_watcher(const actor_kernel::ref_target_ptr&) override {}
  void remove_watcher(const actor_kernel::ref_target_ptr&) override {}

  [[nodiscard]] std::string_view key() const noexcept { return key_; }
  /// The slot that the key hashes to. Each slot is assigned to a node, which runs the slot's actors (slots.hpp).
  [[nodiscard]] std::size_t slot() const noexcept { return slot_of(key_hash_); }
  [[nodiscard]] key_hash hashed_key() const noexcept { return key_hash_; }
  /// Turns `item` into a dead letter, and fails its ask if it is a request. See `actor_kernel::reject`.
  void reject(const actor_kernel::envelope& item, dead_letter_reason reason);

 private:
  [[nodiscard]] actor_kernel::tell_outcome send(erased_message_ptr& item, actor_kernel::on_refusal refusal_mode);

  /// Handles a failed send, and returns the outcome for the sender. If this function fails the ask itself, it returns
  /// `accepted`, so that the failure is not reported twice.
  [[nodiscard]] actor_kernel::tell_outcome report(actor_kernel::tell_outcome outcome,
                                                  const actor_kernel::envelope& item,
                                                  actor_kernel::on_refusal refusal_mode);

  const std::shared_ptr<dispatcher> dispatcher_;
  const std::string_view key_;  // a view into `ref_target::path()`, which ends with the key
  const key_hash key_hash_;
};

}  // namespace muster::placement
