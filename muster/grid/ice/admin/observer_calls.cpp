#include "muster/grid/ice/admin/observer_calls.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>
#include <vector>

#include <IceGrid/Admin.h>

#include "muster/grid/deployment/observation/application_update.hpp"
#include "muster/grid/ice/admin/node_info.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

/// Converts Muster's records to the arguments of observer operations. Lists are sorted by name, as in Ice 3.7, except
/// for the servers and adapters within a node.
struct observer_parameters {
  Ice::CommunicatorPtr communicator;

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> proxy_of(byte_view encoded) const {
    return muster::ice::to_proxy(communicator, encoded).value_or(nullptr);
  }
  [[nodiscard]] IceGrid::ObjectInfo info_of(const catalog::object& object) const {
    return {proxy_of(object.proxy()), std::string{object.type()}};
  }
  [[nodiscard]] IceGrid::AdapterInfo info_of(const catalog::adapter& adapter) const {
    return {std::string{adapter.id()}, proxy_of(adapter.proxy()), std::string{adapter.replica_group()}};
  }
  [[nodiscard]] IceGrid::AdapterDynamicInfo info_of(const node::protocol::active_adapter& adapter) const {
    return {adapter.id, proxy_of(adapter.proxy.content())};
  }
  [[nodiscard]] static IceGrid::ServerDynamicInfo info_of(const std::string& id,
                                                          const deployment::observation::server_summary& server) {
    return {id, to_slice(server.state), server.pid, server.is_enabled};
  }

  [[nodiscard]] static IceGrid::RegistryInfoSeq registries(const deployment::observation::snapshot& state) {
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
      if (node == by_name.end() || deployment::observation::is_gone(server.status)) return;
      const auto summary = deployment::observation::summary_of(server.status);
      // Omit servers that are inactive and enabled (a default `server_summary`), because observers assume that state
      // for any unlisted server.
      if (summary != deployment::observation::server_summary{}) {
        node->second.servers.push_back(info_of(server.status.id, summary));
      }
      for (const auto& adapter : server.status.adapters) node->second.adapters.push_back(info_of(adapter));
    };
    grid.servers.for_each(add_server);
    grid.leaving_servers.for_each(add_server);  // moved or removed, but still running on their old node
    return values_of(std::move(by_name));
  }

  [[nodiscard]] static IceGrid::ApplicationInfoSeq applications(const deployment::observation::snapshot& state) {
    std::map<std::string_view, IceGrid::ApplicationInfo> by_name;
    for (const auto& application : state.contents.applications()) by_name.emplace(application.id(), *application.info);
    return values_of(std::move(by_name));
  }

  template <typename Key, typename Info>
  [[nodiscard]] static std::vector<Info> values_of(std::map<Key, Info> by_name) {
    return by_name | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
  }
};

// The next two functions encode their lists themselves, because they can copy the stored proxies. Converting each proxy
// to Ice's type and back would take most of the time.

/// Appends an `IceGrid::AdapterInfoSeq`, sorted by id.
void append_adapters(const deployment::observation::snapshot& state, locator::encoding version, bytes& out) {
  std::vector<std::pair<std::string_view, const catalog::adapter*>> by_name;
  for (const auto& adapter : state.contents.adapters()) by_name.emplace_back(adapter.id(), &adapter);
  std::ranges::sort(by_name);
  locator::append_size(out, by_name.size());
  for (const auto& [id, adapter] : by_name) {
    locator::append_string(out, id);
    locator::append_stored_proxy(version, adapter->proxy(), out);
    locator::append_string(out, adapter->replica_group());
  }
}

/// Appends an `IceGrid::ObjectInfoSeq`, sorted by identity.
void append_objects(const deployment::observation::snapshot& state, locator::encoding version, bytes& out) {
  std::vector<std::tuple<std::string_view, std::string_view, const catalog::object*>> by_name;
  const auto add_object = [&](const catalog::object& object) {
    const auto id = object.identity();
    by_name.emplace_back(id.name, id.category, &object);
  };
  // The registry's own well-known objects are not in the catalog. They hide a stored object with the same identity.
  state.own_objects.for_each(add_object);
  for (const auto& object : state.contents.objects()) {
    if (!object.is_deployed() && state.own_objects.find(object.identity()) == nullptr) add_object(object);
  }
  std::ranges::sort(by_name);
  locator::append_size(out, by_name.size());
  for (const auto& [name, category, object] : by_name) {
    locator::append_stored_proxy(version, object->proxy(), out);
    locator::append_string(out, object->type());
  }
}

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

  void call_with_list(const std::string& operation, const deployment::observation::snapshot& state,
                      const auto& append_list) const {
    using locator::encoding;
    const auto version = observer->ice_getEncodingVersion() == Ice::Encoding_1_0 ? encoding::v1_0 : encoding::v1_1;
    bytes parameters;
    const auto start = locator::begin_encapsulation(parameters, version);
    append_list(state, version, parameters);
    locator::end_encapsulation(parameters, start);
    const auto on_reply = [returned = on_returned, failed = on_failed](bool is_ok, const auto& /*results*/) {
      is_ok ? returned() : failed(std::make_exception_ptr(Ice::UnknownUserException{__FILE__, __LINE__}));
    };
    observer->ice_invokeAsync(operation, Ice::OperationMode::Normal, muster::ice::to_range(parameters), on_reply,
                              on_failed);
  }

  void operator()(const deployment::observation::initial_state& initial) const {
    using deployment::observation::topic;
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
      case topic::adapters: call_with_list("adapterInit", state, append_adapters); break;
      case topic::objects: call_with_list("objectInit", state, append_objects); break;
    }
  }

  void operator()(const deployment::observation::replica_up& replica) const {
    observer_as<registry_observer>()->registryUpAsync({replica.name, replica.host}, on_returned, on_failed);
  }
  void operator()(const deployment::observation::replica_down& replica) const {
    observer_as<registry_observer>()->registryDownAsync(replica.name, on_returned, on_failed);
  }

  void operator()(const deployment::observation::node_up& node) const {
    observer_as<node_observer>()->nodeUpAsync(converter.nodes(node.nodes, node.name).at(0), on_returned, on_failed);
  }
  void operator()(const deployment::observation::node_down& node) const {
    observer_as<node_observer>()->nodeDownAsync(node.name, on_returned, on_failed);
  }
  void operator()(const deployment::observation::server_changed& server) const {
    const auto info = observer_parameters::info_of(server.id, server.summary);
    observer_as<node_observer>()->updateServerAsync(server.node, info, on_returned, on_failed);
  }
  void operator()(const deployment::observation::server_adapter_changed& change) const {
    observer_as<node_observer>()->updateAdapterAsync(change.node, converter.info_of(change.adapter), on_returned,
                                                     on_failed);
  }

  void operator()(const deployment::observation::application_changed& change) const {
    const auto& [serial, before, after] = change;
    if (!before) {
      observer_as<application_observer>()->applicationAddedAsync(serial, *after, on_returned, on_failed);
    } else if (!after) {
      observer_as<application_observer>()->applicationRemovedAsync(serial, before->descriptor.name, on_returned,
                                                                   on_failed);
    } else {
      const IceGrid::ApplicationUpdateInfo update{
          after->updateTime, after->updateUser, after->revision,
          deployment::observation::update_between(before->descriptor, after->descriptor)};
      observer_as<application_observer>()->applicationUpdatedAsync(serial, update, on_returned, on_failed);
    }
  }

  void operator()(const deployment::observation::adapter_changed& change) const {
    if (!change.before) {
      observer_as<adapter_observer>()->adapterAddedAsync(converter.info_of(*change.after), on_returned, on_failed);
    } else if (!change.after) {
      observer_as<adapter_observer>()->adapterRemovedAsync(std::string{change.before->id()}, on_returned, on_failed);
    } else {
      observer_as<adapter_observer>()->adapterUpdatedAsync(converter.info_of(*change.after), on_returned, on_failed);
    }
  }

  void operator()(const deployment::observation::object_changed& change) const {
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

void call_observer(const std::shared_ptr<Ice::ObjectPrx>& observer,
                   const deployment::observation::notification& notification, const std::function<void()>& on_returned,
                   const std::function<void(std::exception_ptr)>& on_failed) {
  try {
    std::visit(observer_call{observer, on_returned, on_failed, {observer->ice_getCommunicator()}}, notification);
  } catch (const Ice::LocalException&) {
    on_failed(std::current_exception());
  }
}

}  // namespace muster::grid::ice
