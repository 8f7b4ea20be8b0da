#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/cluster/node_core.hpp"
#include "muster/cluster/tenant.hpp"

namespace muster::cluster {

/// Manages a cluster node's *tenants*: system actors that run work which only one node may run at a time (tenant.hpp).
/// It renews the lease that lets them run that work, and sends them `tenant_news`. The node's actor owns the
/// group. Internal to this folder.
class tenant_group {
 public:
  tenant_group(const node_core& core, const actor_executor& clock) noexcept : core_{core}, clock_{clock} {}

  void add(actor_ref<tenant_news> tenant);
  [[nodiscard]] const std::vector<actor_ref<tenant_news>>& tenants() const noexcept { return tenants_; }

  /// Begins, extends or ends the lease. Call it after each input to the membership protocol.
  void renew_lease();
  /// If the members have changed, updates the lease and notifies the tenants. `effects` is a result of
  /// `node_core::poll_ready`. Call this function before the frames in `effects` are sent, because those frames may let
  /// other nodes take over the tenants' work.
  void handle_effects(const ready& effects);
  /// Handles a message that could not be delivered to another node. Returns true if it was from one tenant to another;
  /// the caller must then not report it as a dead letter. If the recipient does not exist, the sending tenant gets
  /// `tenant_absent`, provided that it accepts this message type.
  [[nodiscard]] bool handle_lost(const lost_message& message) const;

  /// True if a node that wants to leave the cluster must first call `hand_over`.
  [[nodiscard]] bool delays_leave() const noexcept { return !tenants_.empty() && !has_ended_; }
  /// Asks the tenants to hand over their work. Calls `on_done` on any thread when they are done. Repeated calls do
  /// nothing.
  void hand_over(std::function<void()> on_done);
  /// Ends the lease permanently.
  void end();

 private:
  /// Returns true if the lease has ended or a new lease has begun.
  bool update_lease();
  void notify_tenants() const;

  const node_core& core_;
  const actor_executor& clock_;
  std::vector<actor_ref<tenant_news>> tenants_;
  std::shared_ptr<actor_kernel::lease> lease_;
  node_incarnation lease_incarnation_;
  // The highest `node_core::quorum_expiry` so far; the lease ends no later than this. This node has a quorum while
  // enough members have recently answered its pings. So `quorum_expiry` can drop when one of them leaves. Keeping the
  // highest value gives the tenants time to stop cleanly.
  instant quorum_until_{instant::min()};
  // Sent to the tenants during `hand_over`. When they have released all their copies, its deleter calls `on_done`.
  std::weak_ptr<void> leave_guard_;
  bool is_handing_over_{false};
  bool has_ended_{false};
};

}  // namespace muster::cluster
