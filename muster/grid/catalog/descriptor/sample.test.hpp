#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <IceGrid/Descriptor.h>

namespace muster::grid::catalog::descriptor::sample {

[[nodiscard]] inline IceGrid::ObjectDescriptor object(std::string name, std::string type = "::Demo::Hello",
                                                      std::string proxy_options = "") {
  return {{std::move(name), ""}, std::move(type), std::move(proxy_options)};
}

[[nodiscard]] inline IceGrid::ReplicaGroupDescriptor group(std::string id, IceGrid::ObjectDescriptorSeq objects = {}) {
  IceGrid::ReplicaGroupDescriptor out;
  out.id = std::move(id);
  out.loadBalancing = std::make_shared<IceGrid::RoundRobinLoadBalancingPolicy>(/*nReplicas=*/"2");
  out.objects = std::move(objects);
  return out;
}

[[nodiscard]] inline IceGrid::AdapterDescriptor adapter(std::string id, std::string group_id = "",
                                                        IceGrid::ObjectDescriptorSeq objects = {}) {
  IceGrid::AdapterDescriptor out{};  // slice2cpp does not initialise booleans
  out.name = "Hello";
  out.id = std::move(id);
  out.replicaGroupId = std::move(group_id);
  out.objects = std::move(objects);
  return out;
}

template <typename Server = IceGrid::ServerDescriptor>
[[nodiscard]] std::shared_ptr<Server> server(const std::string& id,
                                             const IceGrid::AdapterDescriptorSeq& adapters = {}) {
  auto out = std::make_shared<Server>();
  out->id = id;
  out->exe = "/bin/true";
  out->activation = "on-demand";
  if (!adapters.empty()) out->propertySet.properties = {{"Hello.Endpoints", "tcp -h 127.0.0.1"}};
  out->adapters = adapters;
  return out;
}

/// An application with one replica group and two servers on one node. The group has two members and an object,
/// and the second server has an object of its own. All ids begin with `name`.
[[nodiscard]] inline IceGrid::ApplicationDescriptor application(const std::string& name) {
  IceGrid::ApplicationDescriptor out;
  out.name = name;
  out.description = "An application for tests";
  out.replicaGroups = {group(name + "-group", {object(name + "-replicated")})};
  auto& node = out.nodes["node1"];
  node.servers = {
      server(name + "-server1", {adapter(name + "-adapter1", name + "-group")}),
      server(name + "-server2", {adapter(name + "-adapter2", name + "-group"),
                                 adapter(name + "-adapter3", "", {object(name + "-single", "::Demo::Other")})})};
  return out;
}

/// Like `application`, plus a variable, templates, an IceBox, a second node and an adaptive replica group.
[[nodiscard]] inline IceGrid::ApplicationDescriptor rich_application(const std::string& name) {
  auto out = application(name);
  out.variables = {{"port", "4711"}};
  out.serverTemplates["Template"] = {
      server(name + "-${index}", {adapter("${server}.Hello")}), {"index"}, {{"index", "0"}}};  // index defaults to 0
  auto service = std::make_shared<IceGrid::ServiceDescriptor>();
  service->name = "Service";
  service->entry = "library:create";
  out.serviceTemplates["Service"] = {service, {}, {}};
  auto box = server<IceGrid::IceBoxDescriptor>(name + "-box");
  auto plain_service = std::make_shared<IceGrid::ServiceDescriptor>(*service);
  plain_service->name = "Plain";
  box->services.push_back({"", {}, plain_service, {}});
  box->services.push_back({"Service", {}, nullptr, {}});
  out.nodes["node1"].servers.push_back(box);
  out.nodes["node2"].serverInstances.push_back({"Template", {{"index", "7"}}, {}, {}});
  auto adaptive_group = group(name + "-adaptive");
  adaptive_group.loadBalancing =
      std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>(/*nReplicas=*/"0", /*loadSample=*/"5");
  out.replicaGroups.push_back(adaptive_group);
  return out;
}

}  // namespace muster::grid::catalog::descriptor::sample
