#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "muster/cluster/lease_holder.hpp"
#include "muster/placement/ownership.hpp"
#include "muster/placement/proxy_messages.hpp"

namespace muster::placement {

/// Tracks the guests that use this member as their proxy for one singleton or one kind of entities. It does no I/O.
/// Internal to this folder.
///
///     attaching -> attached -> detaching -> confirming -> (forgotten)
///
/// A guest is detached when all its messages have been forwarded, and the peers have confirmed a later status. A status
/// never overtakes messages, so the confirmation proves that they have arrived.
class proxy {
 public:
  void handle_request(const proxy_request& request);
  void handle_guest_gone(const actor_node& guest) { guests_.erase(guest); }
  void handle_lease_update(const cluster::lease_update& update);
  void set_outage(std::string cause) noexcept { status_.outage = std::move(cause); }
  void handle_lost_tell(std::size_t slot) { newly_lossy_.set(slot); }

  /// Starts confirming the delivery for the `released` guests, which are detaching and have no message left on this
  /// node. Returns true if `core` now has a new status to send to the peers.
  [[nodiscard]] bool detach(const std::set<actor_node>& released, ownership& core);
  /// Returns the statuses to send, each with the guest that receives it.
  [[nodiscard]] std::vector<std::pair<actor_node, proxy_status>> poll_effects(const ownership& core);

  [[nodiscard]] bool has_attached_guests() const { return has(stage::attaching) || has(stage::attached); }
  [[nodiscard]] std::set<actor_node> detaching_guests() const;
  [[nodiscard]] bool awaits_confirmation() const { return has(stage::confirming); }

 private:
  enum class stage : std::uint8_t { attaching, attached, detaching, confirming };
  struct guest_state {
    stage current{stage::attaching};
    /// The guest is detached once all reachable peers have confirmed this version of the node's status.
    std::uint64_t version{0};
    slot_set lossy{};
  };

  [[nodiscard]] bool has(stage wanted) const;

  std::map<actor_node, guest_state> guests_;
  slot_set newly_lossy_;
  proxy_status status_;
  proxy_status sent_status_;
};

}  // namespace muster::placement
