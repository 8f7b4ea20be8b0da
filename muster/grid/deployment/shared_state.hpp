#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/options.hpp"
#include "muster/grid/deployment/ready.hpp"

namespace muster::grid::deployment {

template <typename Value>
using by_name = std::map<std::string, Value, std::less<>>;
using name_set = std::set<std::string, std::less<>>;

/// The state, at one moment, of the replica that owns the `node_tracker`.
struct replica_state {
  catalog::state catalog{};
  node::protocol::replica_status status{};
  bool is_serving{false};  ///< false while the replica starts or stops
  bool accepts_changes{false};
  std::vector<node::protocol::member> members{};  ///< all known replicas; empty unless this replica is the master
};

/// The inputs that all parts of the `node_tracker` read, and the effects that they produce.
struct shared_state {
  options settings;
  replica_state replica{};
  instant now{};
  ready effects{};
  name_set disabled_by_import{};  ///< servers that were disabled in an imported IceGrid
  /// The revoked certificates. Null unless the grid's certificates have roles.
  std::shared_ptr<const trust::revocations> revoked{};

  void send(node::protocol::link_id link, node::protocol::to_node message) {
    effects.messages.push_back({link, std::move(message)});
  }
  void log(event entry) { effects.events.push_back(std::move(entry)); }
};

}  // namespace muster::grid::deployment
