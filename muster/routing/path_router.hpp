#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/message/inbound.hpp"
#include "muster/message/required.hpp"
#include "muster/receptionist/listing_sender.hpp"
#include "muster/receptionist/router.hpp"
#include "muster/routing/path_follower.hpp"

namespace muster {

/// An actor path at which the members of a cluster may each have an actor that accepts T. Define it once, in a header
/// that the actor and its clients share. The definition registers T as a message type, so that the actor's program can
/// decode such messages:
///
///     inline const muster::well_known_path<job> worker_path{"/user/worker"};
template <typename T>
class well_known_path {
 public:
  explicit well_known_path(std::string text) : text_{std::move(text)} {
    message::require_sendable<T>();
    message::make_decodable<T>();
  }
  [[nodiscard]] const std::string& text() const noexcept { return text_; }

 private:
  std::string text_;
};

/// Spreads messages over the actors at a well-known path on all cluster members, including this node. It skips members
/// that have no such actor, are unreachable or are leaving. The base class `router` has the functions that send.
///
///     muster::path_router<job> workers{system, node, worker_path, "worker"};  // members with the role "worker"
///     workers.tell(job{...});
///
/// Each new router asks the members over the network whether they have the actor. To avoid that cost, reuse or copy a
/// router instead of creating another. Copies share their state.
template <typename T>
class path_router : public router<T, path_router<T>> {
  using base = router<T, path_router<T>>;

 public:
  /// A snapshot of the *routees*, the actors from which the router chooses. They are ordered by node.
  struct routee_list {
    std::shared_ptr<const std::vector<actor_ref<T>>> refs;
    /// True when the node knows the members, and all reachable ones have answered whether they have an actor at the
    /// path. Until then, a new router assumes that the current members have one. A message to a member that has none
    /// becomes a dead letter.
    bool is_settled{false};
    const receptionist::ref_index<T>* indexed{nullptr};  ///< internal; lives as long as `refs`

    [[nodiscard]] const receptionist::ref_index<T>& index() const noexcept { return *indexed; }
    [[nodiscard]] std::span<const actor_ref<T>> view() const noexcept { return *refs; }
  };

  /// The router uses only the members that have `role`, or all members if `role` is empty. Throws `refused` for a null
  /// node, an invalid path or role, or a system that is stopping.
  path_router(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, const well_known_path<T>& path,
              std::string role = {}, typename base::choice strategy = base::round_robin())
      : base{std::move(strategy), receptionist::shared_turn_counter(system.kernel(), gossip::hash_text(path.text()))},
        kernel_{system.kernel()},
        follower_{std::make_shared<routing::path_follower>(
            system, cluster_node, path.text(), std::move(role),
            [kernel = system.kernel(), shared_routees = routees_](std::span<const actor_address> addresses,
                                                                  bool is_settled) {
              const auto found = resolve(kernel, addresses);
              routee_list next{{found, &found->refs}, is_settled, &found->index};
              shared_routees->with([&](routee_list& current) { std::swap(current, next); });
            })} {}

  /// Returns the actors from which the router currently chooses.
  [[nodiscard]] routee_list routees() const {
    return routees_->with([](const routee_list& current) { return current; });
  }
  /// Internal: the state of the router's actor system.
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& kernel() const noexcept { return kernel_; }

 private:
  friend base;
  using shared_list = actor_kernel::guarded<routee_list>;

  /// Publishes a dead letter for a message that found no routee.
  void publish_unrouted() const { follower_->publish_unrouted(actor_kernel::type_of<T>); }
  [[nodiscard]] std::unexpected<error> no_actor_error() const { return fail(follower_->no_actor_error()); }

  static constexpr bool keeps_early_messages = true;
  [[nodiscard]] receptionist::early_messages& early() const noexcept { return follower_->early(); }
  [[nodiscard]] const any_key& early_key() const noexcept { return follower_->early_key(); }
  [[nodiscard]] bool is_syncing() const noexcept { return follower_->is_syncing(); }
  [[nodiscard]] static bool awaits_first_routee() noexcept { return false; }

  struct resolved {
    std::vector<actor_ref<T>> refs;
    std::vector<std::uint64_t> seeds;
    receptionist::ref_index<T> index;
  };
  static std::shared_ptr<const resolved> resolve(const std::shared_ptr<actor_kernel::kernel_state>& kernel,
                                                 std::span<const actor_address> addresses) {
    auto out = std::make_shared<resolved>();
    const std::string own_name = kernel->node().name;
    for (const actor_address& address : addresses) {
      auto routee = address.node.name == own_name
                        ? receptionist::ref_for<T>(actor_kernel::refs::any(kernel->find(address.path)))
                        : message::remote_ref_of<T>(kernel, address);
      if (!routee) continue;
      out->refs.push_back(std::move(routee));
      out->seeds.push_back(receptionist::rendezvous_seed(address.node.name, address.path));
    }
    for (std::size_t i = 0; i < out->refs.size(); ++i) {
      out->index.add({{&out->refs[i], 1}, &out->seeds[i]}, /*is_local=*/!out->refs[i].is_remote());
    }
    return out;
  }

  std::shared_ptr<actor_kernel::kernel_state> kernel_;
  std::shared_ptr<shared_list> routees_{std::make_shared<shared_list>()};
  std::shared_ptr<const routing::path_follower> follower_;
};

}  // namespace muster
