#pragma once

#include <future>  // tidy: allow, because threads outside the actors wait for these answers
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/wire/guest_signals.hpp"

namespace muster::cluster::guests {

// --- Inputs of a member's node actor. ---

/// Reports that messages from guests have arrived while the node is leaving.
struct late_traffic {
  link_traffic received;
};

// --- Inputs of a member's gateway actor. ---

struct guest_left {
  actor_node guest;
};
struct cluster_changed {
  std::optional<member_list> members;
  std::vector<gossip::change> changes;
};
/// The node actor's answer to a guest's request. Later changes follow as `cluster_changed`.
struct looked_up {
  std::string guest;
  std::uint64_t visit{0};
  request asked;
  std::vector<notice_content> answer;
};
struct member_leaves {};

// --- Inputs of a guest's actor. ---

struct welcomed {
  std::string connection;
  actor_node gateway;
  std::uint64_t visit{0};
};
struct guest_connection_failed {
  std::string connection;
  std::string reason;  ///< empty if the connection closed without a stated reason
};
struct sought {
  std::string member;
};
struct key_wanted {
  std::string key;
};
struct keys_wanted {
  std::string prefix;
  std::shared_ptr<std::promise<std::vector<key_count>>> answer;
};

using any_input = std::variant<late_traffic, guest_left, cluster_changed, looked_up, member_leaves, welcomed,
                               guest_connection_failed, sought, key_wanted, keys_wanted>;

}  // namespace muster::cluster::guests
