#include "muster/grid/ice/plugins/plugin_facade.hpp"

#include <algorithm>
#include <future>
#include <utility>

#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/ice/admin/admin_exceptions.hpp"
#include "muster/grid/ice/admin/node_info.hpp"
#include "muster/grid/ice/admin/session_host.hpp"
#include "muster/grid/locator/listing.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

using registry::published_state;

template <typename T>
T value_or_throw(registry::admin_result<T> outcome) {
  if (!outcome) std::rethrow_exception(to_admin_exception(outcome.error()));
  return *std::move(outcome);
}

/// Describes a node from its last report, which is about a second old at most while the node responds. Blocks only if
/// the node is about to connect.
registry::node_description describe_node(const session_host& host, const std::string& name) {
  const auto answer = std::make_shared<std::promise<registry::admin_result<registry::node_description>>>();
  host.administration().describe_node(name, [answer](const auto& outcome) { answer->set_value(outcome); });
  return value_or_throw(answer->get_future().get());
}

/// Returns the descriptor of the server or IceBox service that defines `adapter`, or null if there is none.
const IceGrid::CommunicatorDescriptor* owner_of(const IceGrid::ServerDescriptor& server, const std::string& adapter) {
  const auto has_adapter = [&](const IceGrid::CommunicatorDescriptor& communicator) {
    return std::ranges::count(communicator.adapters, adapter, &IceGrid::AdapterDescriptor::id) != 0;
  };
  if (has_adapter(server)) return &server;
  for (const auto& service : catalog::descriptor::services_of(server)) {
    if (has_adapter(*service.descriptor)) return service.descriptor.get();
  }
  return nullptr;
}

}  // namespace

void plugin_facade::attach(std::shared_ptr<session_host> host) {
  const mutex_guard lock{mutex_};
  host_.swap(host);
}

template <typename Read>
auto plugin_facade::with_replica(const Read& read) const {
  const reader_lock lock{mutex_};
  if (!host_) throw IceGrid::RegistryUnreachableException{"", "the replica is starting or stopping"};
  const auto state = host_->runtime().current();
  return read(*host_, *state);
}

IceGrid::ApplicationInfo plugin_facade::getApplicationInfo(const std::string& name) const {
  return with_replica([&](const session_host& host, const published_state&) {
    return *value_or_throw(host.administration().application_info(name));
  });
}

IceGrid::ServerInfo plugin_facade::getServerInfo(const std::string& id) const {
  return with_replica([&](const session_host& host, const published_state&) {
    return value_or_throw(host.administration().server_info(id));
  });
}

// As in IceGrid, `getAdapterServer`, `getAdapterNode`, `getAdapterApplication` and `getPropertyForAdapter` return ""
// for an unknown adapter.

std::string plugin_facade::getAdapterServer(const std::string& adapter) const {
  return with_replica([&](const session_host&, const published_state& state) {
    const auto* deployed = state.view.state.find_deployed_adapter(adapter);
    return deployed != nullptr ? deployed->entry.server : "";
  });
}

std::string plugin_facade::getAdapterNode(const std::string& adapter) const {
  return with_replica([&](const session_host&, const published_state& state) {
    const auto* deployed = state.view.state.find_deployed_adapter(adapter);
    return deployed != nullptr ? deployed->entry.node : "";
  });
}

std::string plugin_facade::getAdapterApplication(const std::string& adapter) const {
  return with_replica([&](const session_host&, const published_state& state) {
    const auto& catalog = state.view.state;
    if (const auto* deployed = catalog.find_deployed_adapter(adapter)) {
      return std::string{deployed->application->text()};
    }
    const auto* group = catalog.find_replica_group(adapter);
    return std::string{group != nullptr && group->is_deployed() ? group->deployment->application->text() : ""};
  });
}

IceGrid::AdapterInfoSeq plugin_facade::getAdapterInfo(const std::string& id) const {
  return with_replica([&](const session_host& host, const published_state& state) {
    const auto entries = locator::find_adapter_entries(state.view, id);
    if (!entries) throw IceGrid::AdapterNotExistException{id};
    IceGrid::AdapterInfoSeq infos;
    for (const auto& entry : *entries) {
      infos.push_back({std::string{entry.id}, muster::ice::to_proxy(host.communicator(), entry.proxy).value_or(nullptr),
                       std::string{entry.replica_group}});
    }
    return infos;
  });
}

IceGrid::ObjectInfo plugin_facade::getObjectInfo(const Ice::Identity& id) const {
  return with_replica([&](const session_host& host, const published_state& state) {
    const auto entry = locator::find_object_entry(state.view, catalog::view_of(id));
    if (!entry) throw IceGrid::ObjectNotRegisteredException{id};
    return IceGrid::ObjectInfo{muster::ice::to_proxy(host.communicator(), entry->proxy).value_or(nullptr),
                               std::string{entry->type}};
  });
}

IceGrid::NodeInfo plugin_facade::getNodeInfo(const std::string& name) const {
  return with_replica(
      [&](const session_host& host, const published_state&) { return to_slice(describe_node(host, name).facts); });
}

IceGrid::LoadInfo plugin_facade::getNodeLoad(const std::string& name) const {
  return with_replica([&](const session_host& host, const published_state&) {
    const auto load = describe_node(host, name).load;
    return IceGrid::LoadInfo{load[0], load[1], load[2]};
  });
}

std::string plugin_facade::getPropertyForAdapter(const std::string& adapter, const std::string& name) const {
  return with_replica([&](const session_host& host, const published_state& state) {
    const auto* deployed = state.view.state.find_deployed_adapter(adapter);
    if (deployed == nullptr) return std::string{};
    const auto server = host.administration().server_info(deployed->entry.server);
    const auto* owner = server ? owner_of(*server->descriptor, adapter) : nullptr;
    return owner != nullptr ? std::string{catalog::descriptor::property_index{owner->propertySet.properties}[name]}
                            : "";
  });
}

}  // namespace muster::grid::ice
