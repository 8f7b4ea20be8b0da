#include "muster/grid/front_end/api/application_json.hpp"

#include <map>
#include <unordered_map>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/catalog/identity.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::grid::front_end::api {
namespace {

namespace json = boost::json;

template <typename Value, typename Convert>
json::object map_json(const std::map<std::string, Value>& values, Convert convert) {
  json::object out;
  for (const auto& [name, value] : values) out[to_json_text(name)] = convert(value);
  return out;
}

/// Returns a JSON object in which each value is keyed by its `name`. If two values have the same name, the later wins.
template <typename Value, typename Convert>
json::object keyed_by_name_json(const std::vector<Value>& values, std::string Value::* name, Convert convert) {
  json::object out;
  for (const Value& value : values) out[to_json_text(value.*name)] = convert(value);
  return out;
}

json::object properties_json(const IceGrid::PropertyDescriptorSeq& properties) {
  return keyed_by_name_json(properties, &IceGrid::PropertyDescriptor::name,
                            [](const IceGrid::PropertyDescriptor& property) { return to_json_text(property.value); });
}

json::object property_set_json(const IceGrid::PropertySetDescriptor& set) {
  return {{"references", texts_json(set.references)}, {"properties", properties_json(set.properties)}};
}

template <typename Object>
json::object objects_json(const std::vector<Object>& objects) {
  json::object out;
  for (const auto& [id, type, proxy_options] : objects) {
    out[to_json_text(catalog::to_text(catalog::view_of(id)))] =
        json::object{{"type", to_json_text(type)}, {"proxy_options", to_json_text(proxy_options)}};
  }
  return out;
}

json::object adapter_json(const IceGrid::AdapterDescriptor& adapter) {
  return {{"id", to_json_text(adapter.id)},
          {"description", to_json_text(adapter.description)},
          {"replica_group", to_json_text(adapter.replicaGroupId)},
          {"priority", to_json_text(adapter.priority)},
          {"register_process", adapter.registerProcess},
          {"server_lifetime", adapter.serverLifetime},
          {"objects", objects_json(adapter.objects)},
          {"allocatables", objects_json(adapter.allocatables)}};
}

json::object database_json(const IceGrid::DbEnvDescriptor& database) {
  return {{"description", to_json_text(database.description)},
          {"home", to_json_text(database.dbHome)},
          {"properties", properties_json(database.properties)}};
}

json::object distribution_json(const IceGrid::DistributionDescriptor& distribution) {
  if (distribution.icepatch.empty() && distribution.directories.empty()) return {};
  return {{"icepatch", to_json_text(distribution.icepatch)}, {"directories", texts_json(distribution.directories)}};
}

void add_communicator(json::object& out, const IceGrid::CommunicatorDescriptor& communicator) {
  out["description"] = to_json_text(communicator.description);
  out["adapters"] = keyed_by_name_json(communicator.adapters, &IceGrid::AdapterDescriptor::name, adapter_json);
  out["references"] = texts_json(communicator.propertySet.references);
  out["properties"] = properties_json(communicator.propertySet.properties);
  out["logs"] = texts_json(communicator.logs);
  out["dbenvs"] = keyed_by_name_json(communicator.dbEnvs, &IceGrid::DbEnvDescriptor::name, database_json);
}

void add_service(json::object& out, const IceGrid::ServiceDescriptor& service) {
  out["entry"] = to_json_text(service.entry);
  add_communicator(out, service);
}

json::object services_json(const IceGrid::IceBoxDescriptor& icebox) {
  json::object out;
  for (const auto& instance : icebox.services) {
    const std::size_t position = out.size() + 1;
    json::object service;
    service["load_order"] = position;
    if (instance.descriptor) {
      add_service(service, *instance.descriptor);
    } else {
      service["template"] = to_json_text(instance._cpp_template);
      service["parameters"] = map_json(instance.parameterValues, to_json_text);
      service["references"] = texts_json(instance.propertySet.references);
      service["properties"] = properties_json(instance.propertySet.properties);
    }
    // A service instance inside a server template has no name yet, so it is shown by its position.
    const std::string name = instance.descriptor ? instance.descriptor->name : fmt::format("#{}", position);
    out[to_json_text(name)] = std::move(service);
  }
  return out;
}

void add_server(json::object& out, const IceGrid::ServerDescriptor& server) {
  out["exe"] = to_json_text(server.exe);
  out["options"] = texts_json(server.options);
  out["env"] = texts_json(server.envs);
  out["pwd"] = to_json_text(server.pwd);
  out["user"] = to_json_text(server.user);
  out["activation"] = to_json_text(server.activation);
  out["activation_timeout"] = to_json_text(server.activationTimeout);
  out["deactivation_timeout"] = to_json_text(server.deactivationTimeout);
  out["ice_version"] = to_json_text(server.iceVersion);
  out["allocatable"] = server.allocatable;
  out["application_distrib"] = server.applicationDistrib;
  out["distrib"] = distribution_json(server.distrib);
  add_communicator(out, server);
  if (const auto* icebox = dynamic_cast<const IceGrid::IceBoxDescriptor*>(&server)) {
    out["services"] = services_json(*icebox);
  }
}

json::object server_json(const catalog::descriptor::server_entry& entry) {
  // Only the node knows the values of variables such as `${node.os}`. Keep them in the output by replacing each with
  // itself.
  const auto resolved = catalog::descriptor::resolved_descriptor(entry, {.name = entry.node,
                                                                         .os = "${node.os}",
                                                                         .hostname = "${node.hostname}",
                                                                         .release = "${node.release}",
                                                                         .version = "${node.version}",
                                                                         .machine = "${node.machine}",
                                                                         .data_directory = "${node.data}"});
  json::object out;
  out["node"] = to_json_text(entry.node);
  add_server(out, resolved ? **resolved : *entry.server);
  return out;
}

json::object template_json(const IceGrid::TemplateDescriptor& definition) {
  json::object out{{"parameters", texts_json(definition.parameters)},
                   {"defaults", map_json(definition.parameterDefaults, to_json_text)}};
  if (const auto* server = dynamic_cast<const IceGrid::ServerDescriptor*>(definition.descriptor.get())) {
    out["id"] = to_json_text(server->id);
    add_server(out, *server);
  } else if (const auto* service = dynamic_cast<const IceGrid::ServiceDescriptor*>(definition.descriptor.get())) {
    out["name"] = to_json_text(service->name);
    add_service(out, *service);
  }
  return out;
}

const char* policy_name(catalog::descriptor::load_balancing policy) {
  switch (policy) {
    case catalog::descriptor::load_balancing::round_robin: return "round-robin";
    case catalog::descriptor::load_balancing::ordered: return "ordered";
    case catalog::descriptor::load_balancing::adaptive: return "adaptive";
    case catalog::descriptor::load_balancing::random: break;
  }
  return "random";
}

json::object group_json(const catalog::descriptor::replica_group_entry& group) {
  return {{"description", to_json_text(group.description)},
          {"load_balancing", policy_name(group.policy)},
          {"n_replicas", group.n_replicas},
          {"load_sample", to_json_text(group.load_sample)},
          {"proxy_options", to_json_text(group.proxy_options)},
          {"filter", to_json_text(group.filter)},
          {"objects", objects_json(group.objects)}};
}

json::object node_json(const IceGrid::NodeDescriptor& node) {
  return {{"description", to_json_text(node.description)},
          {"load_factor", to_json_text(node.loadFactor)},
          {"variables", map_json(node.variables, to_json_text)},
          {"property_sets", map_json(node.propertySets, property_set_json)}};
}

/// Returns the multiset difference: each item of `other` cancels one equal item of `list`.
json::array items_beyond(const json::array& list, const json::array& other) {
  std::unordered_map<json::value, std::size_t> left;
  for (const auto& item : other) ++left[item];
  json::array out;
  for (const auto& item : list) {
    auto& count = left[item];
    if (count == 0) {
      out.push_back(item);
    } else {
      --count;
    }
  }
  return out;
}

void append_changes(json::array& out, json::array& path, const json::object& before, const json::object& after) {
  const auto compare = [&](json::string_view name, const json::value& old_value, const json::value& new_value) {
    path.emplace_back(name);
    if (old_value.is_object() && new_value.is_object()) {
      append_changes(out, path, old_value.get_object(), new_value.get_object());
    } else if (old_value != new_value && old_value.is_array() && new_value.is_array()) {
      out.emplace_back(json::object{{"path", path},
                                    {"before", items_beyond(old_value.get_array(), new_value.get_array())},
                                    {"after", items_beyond(new_value.get_array(), old_value.get_array())}});
    } else if (old_value != new_value) {
      out.emplace_back(json::object{{"path", path}, {"before", old_value}, {"after", new_value}});
    }
    path.pop_back();
  };
  const json::value missing;
  for (const auto& member : before) {
    compare(member.key(), member.value(), after.contains(member.key()) ? after.at(member.key()) : missing);
  }
  for (const auto& member : after) {
    if (!before.contains(member.key())) compare(member.key(), missing, member.value());
  }
}

}  // namespace

json::array texts_json(const std::vector<std::string>& texts) {
  json::array out;
  for (const std::string& text : texts) out.emplace_back(to_json_text(text));
  return out;
}

json::object application_json(const IceGrid::ApplicationDescriptor& application,
                              const catalog::descriptor::contents& expanded) {
  return {{"description", to_json_text(application.description)},
          {"variables", map_json(application.variables, to_json_text)},
          {"distrib", distribution_json(application.distrib)},
          {"property_sets", map_json(application.propertySets, property_set_json)},
          {"server_templates", map_json(application.serverTemplates, template_json)},
          {"service_templates", map_json(application.serviceTemplates, template_json)},
          {"replica_groups",
           keyed_by_name_json(expanded.replica_groups, &catalog::descriptor::replica_group_entry::id, group_json)},
          {"nodes", map_json(application.nodes, node_json)},
          {"servers", keyed_by_name_json(expanded.servers, &catalog::descriptor::server_entry::id, server_json)}};
}

json::array changes_between(const json::object& before, const json::object& after) {
  json::array changes;
  json::array path;
  append_changes(changes, path, before, after);
  return changes;
}

}  // namespace muster::grid::front_end::api
