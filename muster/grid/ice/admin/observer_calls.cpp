#include "muster/grid/ice/admin/observer_calls.hpp"

#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include <IceGrid/Admin.h>

#include "muster/grid/deployment/observation/application_update.hpp"
#include "muster/grid/ice/admin/node_info.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::ice {
namespace {

/// Converts Muster's records to the arguments of observer operations. Lists are sorted by name, as in Ice 3.7, except
/// for the servers and adapters within a node.
struct observer_parameters {
  Ice::CommunicatorPtr communicator;

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> proxy_of(byte_view encoded) const {
    return to_proxy(communicator, encoded).value_or(nullptr);
  }
  [[nodiscard]] IceGrid::ObjectInfo info_of(const catalog::object& object) const {
    return {proxy_of(object.proxy()), std::string{object.type()}};
  }
  [[nodiscard]] IceGrid::AdapterInfo info_of(const catalog::adapter& adapter) const {
    return {std::string{adapter.id()}, proxy_of(adapter.proxy()), std::string{adapter.replica_group()}};
  }
  [[nodiscard]] IceGrid::AdapterDynamicInfo info_of(const node_protocol::active_adapter& adapter) const {
    return {adapter.id, proxy_of(adapter.proxy.content())};
  }
  [[nodiscard]] static IceGrid::ServerDynamicInfo info_of(const std::string& id,
                                                          const observation::server_summary& server) {
    return {id, to_slice(server.state), server.pid, server.is_enabled};
  }

  [[nodiscard]] static IceGrid::RegistryInfoSeq registries(const observation::snapshot& state) {
    IceGrid::RegistryInfoSeq infos;
    for (const auto& [name, host] : state.replicas) infos.push_back({name, host});
    return infos;
  }

  /// Returns the state of all nodes, or of just `only_node` if it is given.
  [[nodiscard]] IceGrid::NodeDynamicInfoSeq nodes(const deployment::grid_state& grid,
                                                  std::optional<std::string_view> only_node = {}) const {
    std::map<std::string_view, IceGrid::NodeDynamicInfo> by_name;
    for (const auto& node : grid.nodes) {
      if (!only_node || node.id() == *only_node) by_name[node.id()].info = to_slice(node.facts);
    }
    const auto add_server = [&](const deployment::reported_server& server) {
      const auto node = by_name.find(server.node);
      if (node == by_name.end() || observation::is_gone(server.status)) return;
      const auto summary = observation::summary_of(server.status);
      // Omit servers that are inactive and enabled (a default `server_summary`), because observers assume that state
      // for any unlisted server.
      if (summary != observation::server_summary{}) node->second.servers.push_back(info_of(server.status.id, summary));
      for (const auto& adapter : server.status.adapters) node->second.adapters.push_back(info_of(adapter));
    };
    grid.servers.for_each(add_server);
    grid.leaving_servers.for_each(add_server);  // moved or removed, but still running on their old node
    return values_of(std::move(by_name));
  }

  [[nodiscard]] static IceGrid::ApplicationInfoSeq applications(const observation::snapshot& state) {
    std::map<std::string_view, IceGrid::ApplicationInfo> by_name;
    for (const auto& application : state.contents.applications()) by_name.emplace(application.id(), *application.info);
    return values_of(std::move(by_name));
  }

  [[nodiscard]] IceGrid::AdapterInfoSeq adapters(const observation::snapshot& state) const {
    std::map<std::string_view, IceGrid::AdapterInfo> by_name;
    for (const auto& adapter : state.contents.adapters()) by_name.emplace(adapter.id(), info_of(adapter));
    return values_of(std::move(by_name));
  }

  [[nodiscard]] IceGrid::ObjectInfoSeq objects(const observation::snapshot& state) const {
    std::map<std::pair<std::string_view, std::string_view>, IceGrid::ObjectInfo> by_name;
    const auto add_object = [&](const catalog::object& object) {
      const auto id = object.identity();
      if (!object.is_deployed()) by_name.emplace(std::pair{id.name, id.category}, info_of(object));
    };
    state.own_objects.for_each(add_object);  // the registry's own well-known objects, which are not in the catalog
    state.contents.objects().for_each(add_object);
    return values_of(std::move(by_name));
  }

  template <typename Key, typename Info>
  [[nodiscard]] static std::vector<Info> values_of(std::map<Key, Info> by_name) {
    return by_name | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
  }
};

/// A visitor that calls the observer's operation for each kind of notification.
struct observer_call {
  using registry_observer = IceGrid::RegistryObserverPrx;
  using node_observer = IceGrid::NodeObserverPrx;
  using application_observer = IceGrid::ApplicationObserverPrx;
  using adapter_observer = IceGrid::AdapterObserverPrx;
  using object_observer = IceGrid::ObjectObserverPrx;

  const std::shared_ptr<Ice::ObjectPrx>& observer;
  const std::function<void()>& on_returned;
  const std::function<void(std::exception_ptr)>& on_failed;
  observer_parameters converter;

  template <typename Proxy>
  [[nodiscard]] std::shared_ptr<Proxy> observer_as() const {
    return Ice::uncheckedCast<Proxy>(observer);
  }

  void operator()(const observation::initial_state& initial) const {
    using observation::topic;
    const auto& state = *initial.state;
    switch (initial.topic) {
      case topic::registries:
        observer_as<registry_observer>()->registryInitAsync(observer_parameters::registries(state), on_returned,
                                                            on_failed);
        break;
      case topic::nodes:
        observer_as<node_observer>()->nodeInitAsync(converter.nodes(state.nodes), on_returned, on_failed);
        break;
      case topic::applications:
        observer_as<application_observer>()->applicationInitAsync(
            state.application_serial, observer_parameters::applications(state), on_returned, on_failed);
        break;
      case topic::adapters:
        observer_as<adapter_observer>()->adapterInitAsync(converter.adapters(state), on_returned, on_failed);
        break;
      case topic::objects:
        observer_as<object_observer>()->objectInitAsync(converter.objects(state), on_returned, on_failed);
        break;
    }
  }

  void operator()(const observation::replica_up& replica) const {
    observer_as<registry_observer>()->registryUpAsync({replica.name, replica.host}, on_returned, on_failed);
  }
  void operator()(const observation::replica_down& replica) const {
    observer_as<registry_observer>()->registryDownAsync(replica.name, on_returned, on_failed);
  }

  void operator()(const observation::node_up& node) const {
    observer_as<node_observer>()->nodeUpAsync(converter.nodes(node.nodes, node.name).at(0), on_returned, on_failed);
  }
  void operator()(const observation::node_down& node) const {
    observer_as<node_observer>()->nodeDownAsync(node.name, on_returned, on_failed);
  }
  void operator()(const observation::server_changed& server) const {
    const auto info = observer_parameters::info_of(server.id, server.summary);
    observer_as<node_observer>()->updateServerAsync(server.node, info, on_returned, on_failed);
  }
  void operator()(const observation::server_adapter_changed& change) const {
    observer_as<node_observer>()->updateAdapterAsync(change.node, converter.info_of(change.adapter), on_returned,
                                                     on_failed);
  }

  void operator()(const observation::application_changed& change) const {
    const auto& [serial, before, after] = change;
    if (!before) {
      observer_as<application_observer>()->applicationAddedAsync(serial, *after, on_returned, on_failed);
    } else if (!after) {
      observer_as<application_observer>()->applicationRemovedAsync(serial, before->descriptor.name, on_returned,
                                                                   on_failed);
    } else {
      const IceGrid::ApplicationUpdateInfo update{after->updateTime, after->updateUser, after->revision,
                                                  observation::update_between(before->descriptor, after->descriptor)};
      observer_as<application_observer>()->applicationUpdatedAsync(serial, update, on_returned, on_failed);
    }
  }

  void operator()(const observation::adapter_changed& change) const {
    if (!change.before) {
      observer_as<adapter_observer>()->adapterAddedAsync(converter.info_of(*change.after), on_returned, on_failed);
    } else if (!change.after) {
      observer_as<adapter_observer>()->adapterRemovedAsync(std::string{change.before->id()}, on_returned, on_failed);
    } else {
      observer_as<adapter_observer>()->adapterUpdatedAsync(converter.info_of(*change.after), on_returned, on_failed);
    }
  }

  void operator()(const observation::object_changed& change) const {
    if (!change.before) {
      observer_as<object_observer>()->objectAddedAsync(converter.info_of(*change.after), on_returned, on_failed);
    } else if (!change.after) {
      observer_as<object_observer>()->objectRemovedAsync(catalog::to_identity(change.before->identity()), on_returned,
                                                         on_failed);
    } else {
      observer_as<object_observer>()->objectUpdatedAsync(converter.info_of(*change.after), on_returned, on_failed);
    }
  }
};

}  // namespace

void call_observer(const std::shared_ptr<Ice::ObjectPrx>& observer, const observation::notification& notification,
                   const std::function<void()>& on_returned, const std::function<void(std::exception_ptr)>& on_failed) {
  try {
    std::visit(observer_call{observer, on_returned, on_failed, {observer->ice_getCommunicator()}}, notification);
  } catch (const Ice::LocalException&) {
    on_failed(std::current_exception());
  }
}

}  // namespace muster::ice
