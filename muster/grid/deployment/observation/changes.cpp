#include "muster/grid/deployment/observation/changes.hpp"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::deployment::observation {
namespace {

using node::protocol::active_adapter;
using node::protocol::server_state;
using node::protocol::server_status;

void append(notification_list& list, notification item) {
  list.push_back(std::make_shared<const notification>(std::move(item)));
}

bool is_equal(const catalog::adapter& left, const catalog::adapter& right) {
  return left.replica_group() == right.replica_group() && std::ranges::equal(left.proxy(), right.proxy());
}

bool is_equal(const catalog::object& left, const catalog::object& right) {
  return left.type() == right.type() && std::ranges::equal(left.proxy(), right.proxy());
}

bool is_equal(const IceGrid::ApplicationInfo& left, const IceGrid::ApplicationInfo& right) {
  return left.revision == right.revision && catalog::descriptor::encode(left) == catalog::descriptor::encode(right);
}

template <typename Record>
bool differ(const Record* left, const Record* right) {
  return left != right && (left == nullptr || right == nullptr || !is_equal(*left, *right));
}

const catalog::object* null_if_deployed(const catalog::object* object) {
  return object != nullptr && object->is_deployed() ? nullptr : object;
}

/// Finds the status of a server on a node. Also searches `leaving_servers`, because a moved or removed server stays on
/// its former node until its process has exited.
const server_status* find_status(const grid_state& nodes, std::string_view node, std::string_view id) {
  for (const auto* server : {nodes.servers.find(id), nodes.leaving_servers.find(id)}) {
    if (server != nullptr && server->node == node && !is_gone(server->status)) return &server->status;
  }
  return nullptr;
}

void append_adapter_changes(notification_list& list, const std::string& node, const std::vector<active_adapter>& before,
                            const std::vector<active_adapter>& after) {
  for (const auto& adapter : before) {
    if (!std::ranges::contains(after, adapter.id, &active_adapter::id)) {
      append(list, server_adapter_changed{node, {.id = adapter.id}});
    }
  }
  for (const auto& adapter : after) {
    if (!std::ranges::contains(before, adapter)) append(list, server_adapter_changed{node, adapter});
  }
}

void append_server_changes(notification_list& list, const std::string& node, const server_status& before,
                           const server_status& after) {
  // As in Ice 3.7, observers must see adapters appear and disappear while their server is activating or deactivating.
  // So if the new state is one of these two, report it before the adapters. Otherwise report the adapters first.
  const bool is_in_transition = after.state == server_state::activating || after.state == server_state::deactivating;
  if (!is_in_transition) append_adapter_changes(list, node, before.adapters, after.adapters);
  if (summary_of(before) != summary_of(after)) append(list, server_changed{node, after.id, summary_of(after)});
  if (is_in_transition) append_adapter_changes(list, node, before.adapters, after.adapters);
}

/// Returns (node name, server id) for each server whose status may differ between `before` and `after`.
std::set<std::pair<std::string, std::string>> touched_servers(const grid_state& before, const grid_state& after) {
  std::set<std::pair<std::string, std::string>> touched;
  const auto touch = [&](const auto* old_server, const auto* new_server) {
    if (old_server != nullptr) touched.emplace(old_server->node, old_server->id());
    if (new_server != nullptr) touched.emplace(new_server->node, new_server->id());
  };
  for_each_difference(before.servers, after.servers, touch);
  for_each_difference(before.leaving_servers, after.leaving_servers, touch);
  return touched;
}

}  // namespace

notification_list changes_of(const replica_hosts& before, const replica_hosts& after) {
  const auto contains = [](const replica_hosts& replicas, const auto& replica) {
    return std::find(replicas.begin(), replicas.end(), replica) != replicas.end();
  };
  notification_list list;
  for (const auto& replica : before) {
    if (!contains(after, replica)) append(list, replica_down{replica.first});
  }
  for (const auto& replica : after) {
    if (!contains(before, replica)) append(list, replica_up{replica.first, replica.second});
  }
  return list;
}

notification_list changes_of(const catalog::adapter_map& before, const catalog::adapter_map& after) {
  notification_list list;
  for_each_difference(before, after, [&](const auto* old_adapter, const auto* new_adapter) {
    if (differ(old_adapter, new_adapter)) append(list, adapter_changed{old_adapter, new_adapter});
  });
  return list;
}

notification_list changes_of(const catalog::object_map& before, const catalog::object_map& after) {
  notification_list list;
  for_each_difference(before, after, [&](const auto* old_object, const auto* new_object) {
    object_changed change{null_if_deployed(old_object), null_if_deployed(new_object)};
    if (differ(change.before.get(), change.after.get())) append(list, std::move(change));
  });
  return list;
}

notification_list changes_of(const catalog::application_map& before, const catalog::application_map& after,
                             std::int32_t& serial) {
  // After the largest value, the serial wraps to 1.
  const auto next_serial = [&] { return serial = serial % std::numeric_limits<std::int32_t>::max() + 1; };
  notification_list list;
  for_each_difference(before, after, [&](const auto* old_application, const auto* new_application) {
    auto old_info = old_application != nullptr ? old_application->info : nullptr;
    const auto new_info = new_application != nullptr ? new_application->info : nullptr;
    if (old_info && new_info && old_info->uuid != new_info->uuid) {
      // An update cannot change the uuid: this is another application with the same name. Report the removal of the
      // old application here, and the addition of the new one below.
      append(list, application_changed{next_serial(), std::exchange(old_info, nullptr), nullptr});
    }
    if (differ(old_info.get(), new_info.get())) append(list, application_changed{next_serial(), old_info, new_info});
  });
  return list;
}

notification_list changes_of(const grid_state& before, const grid_state& after) {
  // `address` is the network address from which the node has connected. It changes with each reconnection, so a node
  // that has reconnected is reported as down and then up again.
  const auto stays_connected = [&](std::string_view node) {
    const auto* old_node = before.nodes.find(node);
    const auto* new_node = after.nodes.find(node);
    return old_node != nullptr && new_node != nullptr && old_node->address == new_node->address;
  };
  notification_list list;
  for_each_difference(before.nodes, after.nodes, [&](const auto* old_node, const auto* new_node) {
    if (old_node != nullptr && !stays_connected(old_node->id())) append(list, node_down{old_node->facts.name});
    if (new_node != nullptr && !stays_connected(new_node->id())) append(list, node_up{new_node->facts.name, after});
  });
  for (const auto& [node, id] : touched_servers(before, after)) {
    if (!stays_connected(node)) continue;
    const server_status inactive_status{.id = id};
    const server_status destroyed_status{.id = id, .state = server_state::destroyed};
    const auto* old_status = find_status(before, node, id);
    const auto* new_status = find_status(after, node, id);
    if (old_status == new_status) continue;
    const auto* shown = old_status != nullptr ? old_status : &inactive_status;
    // As in Ice 3.7, always report the state `destroying` before `destroyed`, even if the server has no process to
    // stop.
    const server_status destroying_status{.id = id, .state = server_state::destroying, .is_enabled = shown->is_enabled};
    if (new_status == nullptr && shown->state != server_state::destroying) {
      append_server_changes(list, node, *std::exchange(shown, &destroying_status), destroying_status);
    }
    append_server_changes(list, node, *shown, new_status != nullptr ? *new_status : destroyed_status);
  }
  return list;
}

}  // namespace muster::grid::deployment::observation
