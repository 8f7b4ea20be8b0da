#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <IceGrid/Descriptor.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/locator/test_proxies.hpp"
#include "muster/grid/locator/view.hpp"

/// For tests: builds a `grid::locator::view` by applying the same catalog changes as the registry does.
namespace muster::grid::locator::testing {

class view_builder {
 public:
  view_builder& object(catalog::encoded_proxy proxy, std::string type) {
    return apply(catalog::add_object{std::move(type), std::move(proxy)});
  }

  view_builder& adapter(std::string id, std::string group, catalog::encoded_proxy proxy) {
    return apply(catalog::set_adapter{std::move(id), std::move(group), std::move(proxy)});
  }

  view_builder& application(IceGrid::ApplicationDescriptor descriptor) {
    return apply(catalog::add_application{
        "id", {}, std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(descriptor))});
  }

  /// A node reports that the adapter of a deployed server is active.
  view_builder& active(const std::string& id, const catalog::encoded_proxy& proxy) {
    view_.activity.adapters.set(catalog::adapter::make(id, "", proxy.content(), /*row_key=*/0));
    return *this;
  }

  view_builder& node(const std::string& name, node_presence presence, const std::array<float, 3>& load = {}) {
    view_.activity.nodes.set(new node_activity{name, presence, load});
    return *this;
  }

  /// A node reports that the server of `adapter` is enabled, and has this startability and load factor.
  view_builder& reported(const std::string& adapter, startability start, float load_factor = 1) {
    view_.activity.servers.set(new server_activity{"server of " + adapter, /*in_is_enabled=*/true, start, load_factor});
    return *this;
  }

  view_builder& disabled(const std::string& adapter) {
    view_.activity.servers.set(
        new server_activity{"server of " + adapter, /*in_is_enabled=*/false, startability::none, /*in_load_factor=*/1});
    ++view_.activity.disabled_servers;
    return *this;
  }

  view_builder& builtins(std::shared_ptr<const well_known> objects) {
    view_.builtins = std::move(objects);
    return *this;
  }

  view_builder& apply(const catalog::change& change) {
    std::vector<catalog::row> rows;
    const auto applied = catalog::apply(view_.state, change, ++serial_, rows);
    if (!applied) ADD_FAILURE() << applied.error().message;
    return *this;
  }

  operator const view&() const { return view_; }  // NOLINT(google-explicit-constructor): tests pass a builder as a view

 private:
  view view_;
  std::uint64_t serial_{0};
};

/// A server with one adapter.
struct server {
  std::string adapter;
  std::string group{};
  std::string priority{};
  std::vector<IceGrid::ObjectDescriptor> objects{};
  std::string node{"n"};
};

/// An application with `servers` and the replica group `group`. If `group` is empty, it has no replica group.
inline IceGrid::ApplicationDescriptor application(std::string name, std::string group,
                                                  std::shared_ptr<IceGrid::LoadBalancingPolicy> policy,
                                                  const std::vector<server>& servers) {
  IceGrid::ApplicationDescriptor definition;
  definition.name = std::move(name);
  if (!group.empty()) {
    IceGrid::ReplicaGroupDescriptor group_descriptor;
    group_descriptor.id = std::move(group);
    group_descriptor.loadBalancing = std::move(policy);
    definition.replicaGroups.push_back(group_descriptor);
  }
  for (const auto& server : servers) {
    IceGrid::AdapterDescriptor adapter;
    adapter.name = "adapter";
    adapter.id = server.adapter;
    adapter.replicaGroupId = server.group;
    adapter.priority = server.priority;
    adapter.registerProcess = false;
    adapter.serverLifetime = true;
    adapter.objects.assign(server.objects.begin(), server.objects.end());
    auto server_descriptor = std::make_shared<IceGrid::ServerDescriptor>();
    server_descriptor->id = "server of " + server.adapter;
    server_descriptor->exe = "server";
    server_descriptor->activation = "on-demand";
    server_descriptor->applicationDistrib = false;
    server_descriptor->allocatable = false;
    server_descriptor->adapters.push_back(adapter);
    server_descriptor->propertySet.properties = {{"adapter.Endpoints", "tcp"}};
    definition.nodes[server.node].servers.push_back(server_descriptor);
  }
  return definition;
}

template <typename Policy>
std::shared_ptr<IceGrid::LoadBalancingPolicy> policy(const std::string& n_replicas) {
  auto balancing = std::make_shared<Policy>();
  balancing->nReplicas = n_replicas;
  return balancing;
}

}  // namespace muster::grid::locator::testing
