#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/grid_state.hpp"

namespace muster::grid::deployment::observation {

/// What an observer can subscribe to, in the order of the parameters of `AdminSession::setObservers`.
enum class topic : std::uint8_t { registries, nodes, applications, adapters, objects };

inline constexpr std::size_t topic_count = 5;

[[nodiscard]] constexpr std::string_view to_string(topic subject) noexcept {
  constexpr std::array<std::string_view, topic_count> names{"registries", "nodes", "applications", "adapters",
                                                            "objects"};
  return names[static_cast<std::size_t>(subject)];
}

/// Maps the name of each active replica to its host.
using replica_hosts = std::map<std::string, std::string>;

/// The state that observers can see, at one moment. Copies are cheap, because they share most of their memory.
struct snapshot {
  replica_hosts replicas{};
  catalog::object_map own_objects{};  ///< the registry's own well-known objects, which are not in the catalog
  catalog::state contents{};
  grid_state nodes{};
  /// Counts the changes of applications that this process has seen. IceGridGUI expects this number to grow by exactly
  /// one with each change.
  std::int32_t application_serial{0};
};

/// The first notification of a subscription: the whole state of its topic.
struct initial_state {
  observation::topic topic{};
  std::shared_ptr<const snapshot> state;
};

struct replica_up {
  std::string name;
  std::string host;
};

struct replica_down {
  std::string name;
};

struct node_up {
  std::string name;
  grid_state nodes;  ///< the state of all nodes, including this node and its servers
};

struct node_down {
  std::string name;
};

/// What observers see of a server. Until an observer is notified about a server, it assumes the default values.
struct server_summary {
  node::protocol::server_state state{node::protocol::server_state::inactive};
  std::int32_t pid{0};
  bool is_enabled{true};

  friend bool operator==(const server_summary&, const server_summary&) = default;
};

[[nodiscard]] inline server_summary summary_of(const node::protocol::server_status& status) noexcept {
  // As in Ice 3.7, observers see an activating server as inactive until it has a process.
  if (status.state == node::protocol::server_state::activating && status.pid == 0) {
    return {.is_enabled = status.is_enabled};
  }
  return {status.state, status.pid, status.is_enabled};
}

/// Whether observers see a removed server as destroyed. They do as soon as the server has no process, even if the node
/// is still deleting the server's files.
[[nodiscard]] inline bool is_gone(const node::protocol::server_status& status) noexcept {
  return status.state == node::protocol::server_state::destroying && status.pid == 0;
}

struct server_changed {
  std::string node;
  std::string id;
  server_summary summary;
};

struct server_adapter_changed {
  std::string node;
  node::protocol::active_adapter adapter;  ///< the proxy is null if the adapter has become inactive
};

/// Reports a changed record. `before` is null for an addition, and `after` is null for a removal.
template <typename Record>
struct record_changed {
  catalog::ref<Record> before;
  catalog::ref<Record> after;
};
using adapter_changed = record_changed<catalog::adapter>;
using object_changed = record_changed<catalog::object>;

/// Reports a changed application. It holds only the `ApplicationInfo`. Holding the catalog's whole record would also
/// keep the application's expanded templates in memory.
struct application_changed {
  std::int32_t serial{0};  ///< `snapshot::application_serial` after this change
  std::shared_ptr<const IceGrid::ApplicationInfo> before;
  std::shared_ptr<const IceGrid::ApplicationInfo> after;
};

/// One call to an observer. A notification points to immutable state instead of copying it. So it is cheap to create,
/// and another thread can safely convert it to Ice's types.
using notification = std::variant<initial_state, replica_up, replica_down, node_up, node_down, server_changed,
                                  server_adapter_changed, application_changed, adapter_changed, object_changed>;

/// A sequence of notifications. They are shared pointers, because all observers of a topic get the same ones.
using notification_list = std::vector<std::shared_ptr<const notification>>;

}  // namespace muster::grid::deployment::observation
