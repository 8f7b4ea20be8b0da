#pragma once

#include <string_view>
#include <tuple>
#include <vector>

#include <boost/pfr/core.hpp>
#include "muster/grid/catalog/transfer/registry_data.hpp"

namespace muster::grid::catalog::transfer {

// In an export of the registry, each struct below is a JSON object. `members_of` returns a struct's members, and
// `names_of` returns their JSON names in the same order. For IceGrid's types, these are the names in the Slice files.
// Changing a name changes the file format.

template <typename Record>
auto members_of(const Record& record) -> decltype(record.ice_tuple()) {
  return record.ice_tuple();
}
inline auto members_of(const object_data& record) { return std::tie(record.proxy, record.type); }
inline auto members_of(const adapter_data& record) { return std::tie(record.id, record.replica_group, record.proxy); }
inline auto members_of(const registry_data& record) {
  return std::tie(record.applications, record.objects, record.adapters, record.services, record.external_hosts,
                  record.tokens);
}
inline auto members_of(const service_instance& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const registration& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const tagged_address& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const host& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const host_listing& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const access_token& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const service_check& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const check_definition& record) {
  return std::tie(record.id, record.name, record.notes, record.kind, record.interval_ms, record.remove_after_ms,
                  record.target, record.timeout_ms, record.successes_before_passing, record.failures_before_warning,
                  record.failures_before_critical, record.origin, record.method, record.headers, record.body,
                  record.verifies_tls, record.follows_redirects);
}
inline auto members_of(const check_origin& record) { return boost::pfr::structure_tie(record); }
inline auto members_of(const check_result& record) { return boost::pfr::structure_tie(record); }

using name_list = std::vector<std::string_view>;

inline name_list concat_names(name_list inherited, const name_list& extra) {
  for (const auto name : extra) inherited.push_back(name);
  return inherited;
}

inline name_list names_of(const Ice::Identity&) { return {"name", "category"}; }
inline name_list names_of(const IceGrid::PropertyDescriptor&) { return {"name", "value"}; }
inline name_list names_of(const IceGrid::PropertySetDescriptor&) { return {"references", "properties"}; }
inline name_list names_of(const IceGrid::ObjectDescriptor&) { return {"id", "type", "proxyOptions"}; }
inline name_list names_of(const IceGrid::AdapterDescriptor&) {
  return {"name",           "description", "id",          "replicaGroupId", "priority", "registerProcess",
          "serverLifetime", "objects",     "allocatables"};
}
inline name_list names_of(const IceGrid::DbEnvDescriptor&) { return {"name", "description", "dbHome", "properties"}; }
inline name_list names_of(const IceGrid::DistributionDescriptor&) { return {"icepatch", "directories"}; }
inline name_list names_of(const IceGrid::ServerInstanceDescriptor&) {
  return {"template", "parameterValues", "propertySet", "servicePropertySets"};
}
inline name_list names_of(const IceGrid::TemplateDescriptor&) {
  return {"descriptor", "parameters", "parameterDefaults"};
}
inline name_list names_of(const IceGrid::ServiceInstanceDescriptor&) {
  return {"template", "parameterValues", "descriptor", "propertySet"};
}
inline name_list names_of(const IceGrid::NodeDescriptor&) {
  return {"variables", "serverInstances", "servers", "loadFactor", "description", "propertySets"};
}
inline name_list names_of(const IceGrid::ReplicaGroupDescriptor&) {
  return {"id", "loadBalancing", "proxyOptions", "objects", "description", "filter"};
}
inline name_list names_of(const IceGrid::ApplicationDescriptor&) {
  return {"name",  "variables", "replicaGroups", "serverTemplates", "serviceTemplates",
          "nodes", "distrib",   "description",   "propertySets"};
}
inline name_list names_of(const IceGrid::ApplicationInfo&) {
  return {"uuid", "createTime", "createUser", "updateTime", "updateUser", "revision", "descriptor"};
}
inline name_list names_of(const IceGrid::CommunicatorDescriptor&) {
  return {"adapters", "propertySet", "dbEnvs", "logs", "description"};
}
inline name_list names_of(const IceGrid::ServerDescriptor& record) {
  return concat_names(names_of(static_cast<const IceGrid::CommunicatorDescriptor&>(record)),
                      {"id", "exe", "iceVersion", "pwd", "options", "envs", "activation", "activationTimeout",
                       "deactivationTimeout", "applicationDistrib", "distrib", "allocatable", "user"});
}
inline name_list names_of(const IceGrid::ServiceDescriptor& record) {
  return concat_names(names_of(static_cast<const IceGrid::CommunicatorDescriptor&>(record)), {"name", "entry"});
}
inline name_list names_of(const IceGrid::IceBoxDescriptor& record) {
  return concat_names(names_of(static_cast<const IceGrid::ServerDescriptor&>(record)), {"services"});
}
inline name_list names_of(const IceGrid::LoadBalancingPolicy&) { return {"nReplicas"}; }
inline name_list names_of(const IceGrid::AdaptiveLoadBalancingPolicy&) { return {"nReplicas", "loadSample"}; }
inline name_list names_of(const object_data&) { return {"proxy", "type"}; }
inline name_list names_of(const adapter_data&) { return {"id", "replicaGroupId", "proxy"}; }
inline name_list names_of(const registry_data&) {
  return {"applications", "objects", "adapters", "services", "externalNodes", "tokens"};
}

inline name_list names_of(const service_instance&) { return {"name", "port", "address", "id", "tags", "meta"}; }
inline name_list names_of(const registration&) {
  return {"instance",          "caller", "passingWeight", "warningWeight",
          "enableTagOverride", "checks", "since",         "taggedAddresses"};
}
inline name_list names_of(const tagged_address&) { return {"address", "port"}; }
inline name_list names_of(const host&) {
  return {"name", "address", "id", "meta", "taggedAddresses", "checks", "role"};
}
inline name_list names_of(const host_listing&) { return {"node", "services"}; }
inline name_list names_of(const access_token&) { return {"name", "right", "hash"}; }
inline name_list names_of(const service_check&) { return {"definition", "last"}; }
inline name_list names_of(const check_definition&) {
  return {"id",
          "name",
          "notes",
          "kind",
          "intervalMs",
          "removeAfterMs",
          "target",
          "timeoutMs",
          "successesBeforePassing",
          "failuresBeforeWarning",
          "failuresBeforeCritical",
          "origin",
          "method",
          "headers",
          "body",
          "verifyTls",
          "followRedirects"};
}
inline name_list names_of(const check_origin&) { return {"address", "machine"}; }
inline name_list names_of(const check_result&) { return {"status", "output", "initial"}; }

// An enumerator is written as its name.
inline const auto& names_of(health) { return health_names; }
inline const auto& names_of(check_kind) { return check_kind_names; }
inline const auto& names_of(host_role) { return host_role_names; }

/// Calls `visit` for `Base` and each class derived from it, derived classes first, until `visit` returns true. For a
/// class `C`, `visit` receives a null `C*`.
template <typename Base, typename Visit>
bool find_class(const Visit& visit) {
  using classes = std::tuple<IceGrid::IceBoxDescriptor*, IceGrid::ServerDescriptor*, IceGrid::ServiceDescriptor*,
                             IceGrid::CommunicatorDescriptor*, IceGrid::RandomLoadBalancingPolicy*,
                             IceGrid::OrderedLoadBalancingPolicy*, IceGrid::RoundRobinLoadBalancingPolicy*,
                             IceGrid::AdaptiveLoadBalancingPolicy*, IceGrid::LoadBalancingPolicy*>;
  const auto try_class = [&]<typename Class>([[maybe_unused]] Class* candidate) {
    if constexpr (std::is_base_of_v<Base, Class>) {
      return visit(candidate);
    } else {
      return false;
    }
  };
  return std::apply([&](auto... candidates) { return (try_class(candidates) || ...); }, classes{});
}

}  // namespace muster::grid::catalog::transfer
