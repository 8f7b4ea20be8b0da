#include "muster/ice/admin/observer_calls.hpp"

#include <map>
#include <optional>
#include <utility>

#include <IceGrid/Admin.h>

#include "muster/ice/admin/node_info.hpp"
#include "muster/ice/base/proxies.hpp"
#include "muster/observation/application_update.hpp"

namespace muster::ice {
namespace {

/// Converts Muster's records to the parameters of observers. Lists are sorted by name, as in Ice 3.7.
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

  /// All nodes, or only the named one.
  [[nodiscard]] IceGrid::NodeDynamicInfoSeq nodes(const deployment::grid_state& grid,
                                                  std::optional<std::string_view> only = {}) const {
    std::map<std::string_view, IceGrid::NodeDynamicInfo> named;
    for (const auto& node : grid.nodes) {
      if (!only || node.id() == *only) named[node.id()].info = to_slice(node.facts);
    }
    const auto add_server = [&](const deployment::reported_server& server) {
      const auto node = named.find(server.node);
      if (node == named.end() || observation::is_gone(server.status)) return;
      const auto summary = observation::summary_of(server.status);
      if (summary != observation::server_summary{}) node->second.servers.push_back(info_of(server.status.id, summary));
      for (const auto& adapter : server.status.adapters) node->second.adapters.push_back(info_of(adapter));
    };
    grid.servers.for_each(add_server);
    grid.leaving_servers.for_each(add_server);
    return values_of(std::move(named));
  }

  [[nodiscard]] static IceGrid::ApplicationInfoSeq applications(const observation::snapshot& state) {
    std::map<std::string_view, IceGrid::ApplicationInfo> named;
    for (const auto& application : state.contents.applications()) named.emplace(application.id(), *application.info);
    return values_of(std::move(named));
  }

  [[nodiscard]] IceGrid::AdapterInfoSeq adapters(const observation::snapshot& state) const {
    std::map<std::string_view, IceGrid::AdapterInfo> named;
    for (const auto& adapter : state.contents.adapters()) named.emplace(adapter.id(), info_of(adapter));
    return values_of(std::move(named));
  }

  [[nodiscard]] IceGrid::ObjectInfoSeq objects(const observation::snapshot& state) const {
    std::map<std::pair<std::string_view, std::string_view>, IceGrid::ObjectInfo> named;
    const auto add_object = [&](const catalog::object& object) {
      const auto id = object.identity();
      if (!object.is_deployed()) named.emplace(std::pair{id.name, id.category}, info_of(object));
    };
    state.own_objects.for_each(add_object);
    state.contents.objects().for_each(add_object);
    return values_of(std::move(named));
  }

  template <typename Key, typename Info>
  [[nodiscard]] static std::vector<Info> values_of(std::map<Key, Info> named) {
    std::vector<Info> infos;
    infos.reserve(named.size());
    for (auto& entry : named) infos.push_back(std::move(entry.second));
    return infos;
  }
};

/// Selects the operation for each kind of notification.
struct observer_call {
  using registries = IceGrid::RegistryObserverPrx;
  using nodes = IceGrid::NodeObserverPrx;
  using applications = IceGrid::ApplicationObserverPrx;
  using adapters = IceGrid::AdapterObserverPrx;
  using objects = IceGrid::ObjectObserverPrx;

  const std::shared_ptr<Ice::ObjectPrx>& observer;
  const std::function<void()>& returned;
  const std::function<void(std::exception_ptr)>& failed;
  observer_parameters convert;

  template <typename Proxy>
  [[nodiscard]] std::shared_ptr<Proxy> as() const {
    return Ice::uncheckedCast<Proxy>(observer);
  }

  void operator()(const observation::initial_state& first) const {
    using observation::topic;
    const auto& state = *first.state;
    switch (first.subject) {
      case topic::registries:
        as<registries>()->registryInitAsync(observer_parameters::registries(state), returned, failed);
        break;
      case topic::nodes: as<nodes>()->nodeInitAsync(convert.nodes(state.nodes), returned, failed); break;
      case topic::applications:
        as<applications>()->applicationInitAsync(state.application_serial, observer_parameters::applications(state),
                                                 returned, failed);
        break;
      case topic::adapters: as<adapters>()->adapterInitAsync(convert.adapters(state), returned, failed); break;
      case topic::objects: as<objects>()->objectInitAsync(convert.objects(state), returned, failed); break;
    }
  }

  void operator()(const observation::replica_up& replica) const {
    as<registries>()->registryUpAsync({replica.name, replica.host}, returned, failed);
  }
  void operator()(const observation::replica_down& replica) const {
    as<registries>()->registryDownAsync(replica.name, returned, failed);
  }

  void operator()(const observation::node_up& node) const {
    as<nodes>()->nodeUpAsync(convert.nodes(node.nodes, node.name).at(0), returned, failed);
  }
  void operator()(const observation::node_down& node) const { as<nodes>()->nodeDownAsync(node.name, returned, failed); }
  void operator()(const observation::server_changed& server) const {
    const auto info = observer_parameters::info_of(server.id, server.summary);
    as<nodes>()->updateServerAsync(server.node, info, returned, failed);
  }
  void operator()(const observation::server_adapter_changed& change) const {
    as<nodes>()->updateAdapterAsync(change.node, convert.info_of(change.adapter), returned, failed);
  }

  void operator()(const observation::application_changed& change) const {
    const auto& [serial, before, after] = change;
    if (!before) {
      as<applications>()->applicationAddedAsync(serial, *after, returned, failed);
    } else if (!after) {
      as<applications>()->applicationRemovedAsync(serial, before->descriptor.name, returned, failed);
    } else {
      const IceGrid::ApplicationUpdateInfo update{after->updateTime, after->updateUser, after->revision,
                                                  observation::update_between(before->descriptor, after->descriptor)};
      as<applications>()->applicationUpdatedAsync(serial, update, returned, failed);
    }
  }

  void operator()(const observation::adapter_changed& change) const {
    if (!change.before) {
      as<adapters>()->adapterAddedAsync(convert.info_of(*change.after), returned, failed);
    } else if (!change.after) {
      as<adapters>()->adapterRemovedAsync(std::string{change.before->id()}, returned, failed);
    } else {
      as<adapters>()->adapterUpdatedAsync(convert.info_of(*change.after), returned, failed);
    }
  }

  void operator()(const observation::object_changed& change) const {
    if (!change.before) {
      as<objects>()->objectAddedAsync(convert.info_of(*change.after), returned, failed);
    } else if (!change.after) {
      as<objects>()->objectRemovedAsync(catalog::to_identity(change.before->identity()), returned, failed);
    } else {
      as<objects>()->objectUpdatedAsync(convert.info_of(*change.after), returned, failed);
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
