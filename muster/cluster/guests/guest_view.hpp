#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/cluster/messaging/guest_inputs.hpp"

namespace muster::cluster::guests {

/// A guest's copy of the member list, and of the registrations under the keys that it follows. Each new gateway sends
/// both in full, and the view reports only the differences. It does no I/O.
class guest_view {
 public:
  explicit guest_view(actor_node self);

  void follow(const std::string& key);
  void list_keys(keys_wanted wanted);

  void handle_new_gateway();
  void handle(const std::string& gateway, member_list members);
  void handle(key_rows rows);
  void handle(key_counts counts);
  /// Marks all members as unreachable, and the listings of all followed keys as incomplete.
  void handle_lost_cluster();
  void set_blocker(std::string blocker);
  void end();

  struct effects {
    /// The requests to send to the gateway; the caller may drop them while the guest has no gateway.
    std::vector<request> requests;
    bool members_changed{false};
    std::vector<member_event> events;
    registration_update registrations;
  };
  [[nodiscard]] effects poll_effects() { return std::exchange(out_, {}); }

  [[nodiscard]] const member_snapshot& snapshot() const noexcept { return snapshot_; }
  [[nodiscard]] const member_list& members() const noexcept { return members_; }
  /// Returns everything that this guest knows as one set of changes, to initialise a new observer.
  [[nodiscard]] registration_update whole() const;

 private:
  struct followed_key {
    std::set<row> rows;
    std::set<row> arriving;  ///< the registrations received so far from an answer that has several parts
    bool is_complete{false};
  };

  void set_members(member_list members, view_state view);
  void set_rows(const std::string& key, followed_key& followed, std::set<row> rows);
  void set_complete(const std::string& key, followed_key& followed, bool is_complete);

  member_snapshot snapshot_;
  member_list members_;
  std::map<std::string, followed_key> keys_;
  std::deque<std::string> key_order_;  // oldest first
  std::deque<keys_wanted> key_lists_;
  std::vector<key_count> arriving_counts_;
  effects out_;
};

}  // namespace muster::cluster::guests
