#include "muster/grid/catalog/descriptor/expand_adapters.hpp"

#include <algorithm>
#include <utility>

#include <Ice/Initialize.h>

#include "muster/grid/catalog/descriptor/proxy_options.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

void warn_if_quotes_needed(const descriptor_scope& scope, std::string_view id) {
  if (id.find_first_of(" \t\r\n:@\"'\\") == std::string_view::npos) return;
  scope.warn(
      fmt::format("clients must quote or escape the id {} in proxy strings, because it contains a special character",
                  quote_value(id)));
}

[[nodiscard]] std::string expand_proxy_options(const descriptor_scope& scope, std::string_view text) {
  std::string options{trim_blanks(scope.text(text, "proxy-options"))};
  if (const auto parsed = parse_proxy_options(options); !parsed) scope.refuse(parsed.error().message);
  return options;
}

/// Parses a stringified identity. Returns an identity with an empty name if the text is malformed.
[[nodiscard]] Ice::Identity parse_identity_or_empty(const std::string& text) {
  try {
    return Ice::stringToIdentity(text);
  } catch (const Ice::Exception&) {
    return {};
  }
}

[[nodiscard]] Ice::Identity expand_identity(const descriptor_scope& scope, const Ice::Identity& raw_id) {
  Ice::Identity id{scope.required(raw_id.name, "identity", variables::use::id),
                   scope.text(raw_id.category, "identity", variables::use::id)};
  const auto has_no_slashes = [](std::string_view part) { return part.find_first_of("/\\") == std::string_view::npos; };
  if (id.name.empty() || id == raw_id || (has_no_slashes(id.name) && has_no_slashes(id.category))) return id;
  // The value of a variable may be a whole stringified identity, such as "category/name". Parse the expanded text, as
  // a server would if it read the identity from a property.
  const auto text = scope.text(Ice::identityToString(raw_id), "identity", variables::use::id);
  auto parsed = parse_identity_or_empty(text);
  if (!parsed.name.empty()) return parsed;
  scope.refuse_value("identity", quote_value(text) + " is neither `name' nor `category/name'");
  return id;
}

[[nodiscard]] IceGrid::ObjectDescriptorSeq expand_objects(const descriptor_scope& owner,
                                                          const IceGrid::ObjectDescriptorSeq& objects,
                                                          std::string_view default_options) {
  IceGrid::ObjectDescriptorSeq out;
  for (const auto& object : objects) {
    // `spend` counts these bytes against the application's size limit, and reports an error if they exceed it.
    if (!owner.spend(sizeof object + object.id.name.size() + object.id.category.size())) break;
    const descriptor_scope scope{owner, "object", identity_for_message(object.id)};
    auto id = expand_identity(scope, object.id);
    if (id.name.empty()) continue;
    warn_if_quotes_needed(owner, identity_for_message(id));
    out.push_back({std::move(id), scope.text(object.type, "type"),
                   expand_proxy_options(scope, object.proxyOptions.empty() ? default_options : object.proxyOptions)});
  }
  return out;
}

[[nodiscard]] std::string default_proxy_options(const std::string& adapter, const property_index& properties,
                                                std::int32_t ice_version) {
  if (const auto options = properties[adapter + ".ProxyOptions"]; !options.empty()) return std::string{options};
  auto encoding = properties["Ice.Default.EncodingVersion"];
  // Default to encoding 1.1, but to 1.0 before Ice 3.5 (30500). `ice_version` is 0 if the descriptor names no version.
  if (encoding.empty()) encoding = ice_version != 0 && ice_version < 30500 ? "1.0" : "1.1";
  return fmt::format("-e {}", encoding);
}

void expand_policy(const descriptor_scope& scope, const IceGrid::LoadBalancingPolicy& policy,
                   replica_group_entry& entry) {
  const auto count = parse_integer(scope.integer(policy.nReplicas, "n-replicas")).value_or(1);
  if (count < 0) scope.refuse_value("n-replicas", fmt::format("`{}' is negative; it must be 0 or more", count));
  entry.n_replicas = std::max(0, count);
  if (dynamic_cast<const IceGrid::RoundRobinLoadBalancingPolicy*>(&policy) != nullptr) {
    entry.policy = load_balancing::round_robin;
  } else if (dynamic_cast<const IceGrid::OrderedLoadBalancingPolicy*>(&policy) != nullptr) {
    entry.policy = load_balancing::ordered;
  } else if (const auto* adaptive = dynamic_cast<const IceGrid::AdaptiveLoadBalancingPolicy*>(&policy)) {
    entry.policy = load_balancing::adaptive;
    entry.load_sample = scope.text(adaptive->loadSample, "load-sample");
    const auto& minutes = entry.load_sample;
    if (!minutes.empty() && minutes != "1" && minutes != "5" && minutes != "15") {
      scope.refuse_value("load-sample", quote_value(minutes) + " (allowed values are 1, 5 or 15)");
    }
  }
}

}  // namespace

IceGrid::AdapterDescriptor expand_adapter(const descriptor_scope& owner_scope,
                                          const IceGrid::AdapterDescriptor& adapter, const property_index& properties,
                                          std::int32_t ice_version) {
  IceGrid::AdapterDescriptor out{};
  out.name = owner_scope.required(adapter.name, "adapter name");
  const descriptor_scope scope{owner_scope, "adapter", out.name};
  const auto options = default_proxy_options(out.name, properties, ice_version);
  if (!scope.spend(sizeof out + options.size())) return out;
  out.description = scope.description(adapter.description);
  out.id = scope.required(adapter.id, "id", variables::use::id);
  warn_if_quotes_needed(scope, out.id);
  out.replicaGroupId = scope.text(adapter.replicaGroupId, "replica-group", variables::use::id);
  out.priority = scope.integer(adapter.priority, "priority");
  out.registerProcess = adapter.registerProcess;
  out.serverLifetime = adapter.serverLifetime;
  out.objects = expand_objects(scope, adapter.objects, options);
  out.allocatables = expand_objects(scope, adapter.allocatables, options);
  return out;
}

replica_group_entry expand_group(const descriptor_scope& application_scope,
                                 const IceGrid::ReplicaGroupDescriptor& group) {
  replica_group_entry entry;
  entry.id = without_escapes(application_scope.required(group.id, "replica group id", variables::use::id));
  if (entry.id.empty()) return entry;
  const descriptor_scope scope{application_scope, "replica group", entry.id};
  warn_if_quotes_needed(scope, entry.id);
  if (group.loadBalancing) {
    expand_policy(scope, *group.loadBalancing, entry);
  } else {
    scope.refuse("load balancing is not set");
  }
  const auto options = expand_proxy_options(scope, group.proxyOptions);
  entry.proxy_options = without_escapes(options);
  entry.filter = without_escapes(scope.text(group.filter, "filter"));
  entry.description = without_escapes(scope.description(group.description));
  entry.objects = entries_of(expand_objects(scope, group.objects, options));
  return entry;
}

std::vector<object_entry> entries_of(const IceGrid::ObjectDescriptorSeq& objects) {
  std::vector<object_entry> entries;
  entries.reserve(objects.size());
  for (const auto& object : objects) {
    entries.push_back({{without_escapes(object.id.name), without_escapes(object.id.category)},
                       without_escapes(object.type),
                       without_escapes(object.proxyOptions)});
  }
  return entries;
}

std::string identity_for_message(const Ice::Identity& id) {
  return id.category.empty() ? id.name : id.category + "/" + id.name;
}

}  // namespace muster::grid::catalog::descriptor
