#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include "muster/actor/actor_system.hpp"
#include "muster/receptionist/early_messages.hpp"

namespace muster::cluster {
class node;
}  // namespace muster::cluster

namespace muster::routing {

/// The untyped part of a `path_router`. The router sends to its *routees*: the actors that the cluster's members have
/// at one actor path. A `path_follower` owns a system actor that keeps the list of routees up to date.
class path_follower {
 public:
  /// Receives the routees, and `is_settled`, which is true if every reachable cluster member has answered whether it
  /// has an actor at the path. The constructor calls the listener once; all later calls come from the system actor.
  using listener = std::function<void(std::span<const actor_address> routees, bool is_settled)>;

  /// Only cluster members that have `role` provide routees. An empty `role` means all members.
  /// Throws `refused` for a null node, an invalid path or role, or a system that is stopping.
  path_follower(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, std::string path,
                std::string role, listener on_change);
  path_follower(const path_follower&) = delete;
  path_follower& operator=(const path_follower&) = delete;
  ~path_follower();

  /// Publishes a dead letter for a message that found no routee.
  void publish_unrouted(const actor_kernel::message_type& type) const;
  [[nodiscard]] error no_actor_error() const;

  /// Whether the router is still discovering its routees at startup, and so buffers messages. That applies only to a
  /// router that was created while its node was still in its initial sync. It ends when all reachable members have
  /// answered.
  [[nodiscard]] bool is_syncing() const noexcept { return *is_syncing_; }
  [[nodiscard]] receptionist::early_messages& early() const noexcept { return *early_; }
  [[nodiscard]] const any_key& early_key() const noexcept { return early_key_; }

 private:
  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  const std::string path_;
  const std::string role_;
  const any_key early_key_{path_};
  const std::shared_ptr<receptionist::early_messages> early_{std::make_shared<receptionist::early_messages>(kernel_)};
  const std::shared_ptr<std::atomic<bool>> is_syncing_{std::make_shared<std::atomic<bool>>(false)};
  any_ref actor_;
};

}  // namespace muster::routing
