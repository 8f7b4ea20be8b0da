#pragma once

#include <map>
#include <set>
#include <string>

#include "muster/grid/registry/session/allocation_table.hpp"

namespace muster::sim::allocations {

/// A slow but simple model of how objects are allocated to sessions. It gets the same inputs as `allocation_table`, and
/// checks the table's effects.
class checker {
 public:
  struct request {
    grid::registry::session::session_id requester;
    grid::registry::session::allocation_target target;
    instant deadline;
  };

  /// Replaces the *offer*: the list of servers and objects that sessions can allocate.
  void handle_offer(const grid::registry::session::offer& new_offer);
  void handle_request(grid::registry::session::allocation_ticket ticket, const request& pending) {
    waiting_.emplace(ticket, pending);
  }
  /// Returns whether the table must accept the same release.
  [[nodiscard]] bool handle_release(grid::registry::session::session_id holder, const Ice::Identity& id);
  void handle_ended(grid::registry::session::session_id id);

  /// Call this after each input. The error says which rule the table has broken.
  [[nodiscard]] result<void> check(const grid::registry::session::allocation_effects& effects, instant now);

 private:
  [[nodiscard]] result<void> check(const grid::registry::session::allocation_effects::answer& answer, instant now);
  [[nodiscard]] bool may_fail(const request& pending, errc code, instant now) const;
  [[nodiscard]] std::set<Ice::Identity> grantable_objects(const request& pending) const;
  /// The states of the servers that have an object for this request.
  [[nodiscard]] std::set<grid::registry::session::availability> server_states_for(const request& pending) const;
  [[nodiscard]] std::set<grid::registry::session::session_id> holders_of(
      const grid::registry::session::offered_server& server) const;
  /// Whether only one session at a time may hold objects of this server. If a new offer clears `server.is_exclusive`,
  /// the server stays exclusive while its owner holds any of its objects.
  [[nodiscard]] bool is_exclusive(const grid::registry::session::offered_server& server) const;
  void update_owners();

  grid::registry::session::offer offer_;
  std::map<Ice::Identity, grid::registry::session::session_id> holders_;
  std::map<grid::registry::session::allocation_ticket, request> waiting_;
  std::set<grid::registry::session::session_id> ended_sessions_;
  std::map<std::string, grid::registry::session::session_id> owners_;  ///< the session that holds each exclusive server
  std::map<std::string, grid::registry::session::session_id>
      announced_owners_;  ///< `owners_` as the table's effects report it
};

}  // namespace muster::sim::allocations
