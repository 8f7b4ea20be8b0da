#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/cluster/node_core.hpp"
#include "muster/cluster/tenant.hpp"

namespace muster::cluster {

/// The node's side of tenant.hpp: renews the tenants' lease and sends their news. The node actor owns it. Internal to
/// this folder.
class tenancy {
 public:
  tenancy(const node_core& core, const actor_executor& clock) noexcept : core_{core}, clock_{clock} {}

  void add(actor_ref<tenant_news> tenant);
  [[nodiscard]] const std::vector<actor_ref<tenant_news>>& tenants() const noexcept { return tenants_; }

  /// Call it after each membership input.
  void renew_lease();
  /// Call it before the effects are carried out: their frames may let other nodes take over.
  void handle_effects(const ready& effects);
  /// Returns true if the letter was from one tenant to another.
  [[nodiscard]] bool handle_lost(const lost_letter& letter) const;

  /// True if the node must call `hand_over` before it drains.
  [[nodiscard]] bool delays_leave() const noexcept { return !tenants_.empty() && !has_ended_; }
  /// Asks the tenants to hand over their work. Calls `then` on any thread when they are done. Repeated calls do
  /// nothing.
  void hand_over(std::function<void()> then);
  /// Ends the lease permanently.
  void end();

 private:
  /// Returns true if the lease has ended or a new lease has begun.
  bool update_lease();
  void send_news() const;

  const node_core& core_;
  const actor_executor& clock_;
  std::vector<actor_ref<tenant_news>> tenants_;
  std::shared_ptr<actor_kernel::lease> lease_;
  node_incarnation lease_holder_;
  instant quorum_until_{instant::min()};  // never decreases, so tenants can stop cleanly if a voter leaves
  std::weak_ptr<void> leave_guard_;
  bool is_handing_over_{false};
  bool has_ended_{false};
};

}  // namespace muster::cluster
