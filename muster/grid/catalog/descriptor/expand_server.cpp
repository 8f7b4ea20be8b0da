#include "muster/grid/catalog/descriptor/expand_server.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/expand_adapters.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/descriptor/service_properties.hpp"
#include "muster/grid/catalog/descriptor/templates.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

// The longest name of a server, service or dbenv. It is below the 255 bytes allowed in a file name, because the node
// adds prefixes and suffixes, such as "config_".
constexpr std::size_t directory_name_bytes_max = 230;

/// Expands the name of a server, service or dbenv. The node uses such names for files and directories.
[[nodiscard]] std::string expand_directory_name(const descriptor_scope& scope, std::string_view text,
                                                std::string_view attribute) {
  auto name = scope.required(text, attribute, variables::use::id);
  const auto is_forbidden = [](char byte) { return byte == '/' || static_cast<unsigned char>(byte) < ' '; };
  if (name == "." || name == ".." || name.size() > directory_name_bytes_max ||
      std::ranges::any_of(name, is_forbidden)) {
    scope.refuse_value(attribute, fmt::format("{} cannot name a directory: it must have at most {} bytes, must not "
                                              "contain `/' or control characters, and must not be `.' or `..'",
                                              quote_value(name), directory_name_bytes_max));
  }
  return name;
}

[[nodiscard]] IceGrid::DbEnvDescriptor expand_database(const descriptor_scope& owner_scope,
                                                       const IceGrid::DbEnvDescriptor& database) {
  const auto name = expand_directory_name(owner_scope, database.name, "dbenv name");
  const descriptor_scope scope{owner_scope, "dbenv", name};
  scope.warn(
      "<dbenv> was removed in Ice 3.8, but Muster still gives the server the database's directory and the property "
      "that names it");
  return {name, scope.description(database.description), scope.text(database.dbHome, "home"),
          scope.properties(database.properties)};
}

void check_endpoints(const descriptor_scope& owner_scope, const IceGrid::CommunicatorDescriptor& expanded) {
  const property_index properties{expanded.propertySet.properties};
  for (const auto& adapter : expanded.adapters) {
    if (!properties[adapter.name + ".Endpoints"].empty()) continue;
    descriptor_scope{owner_scope, "adapter", adapter.name}.refuse_value("endpoints", "empty string");
  }
}

void check_muster_properties(descriptor_scope& scope, const IceGrid::ServerDescriptor& expanded, bool is_box) {
  const property_index properties{expanded.propertySet.properties};
  const property_source value_of = [&](const std::string& name) { return properties[name]; };
  const auto service = read_service_properties(expanded);
  if (!service) return scope.refuse(service.error().message);
  if (const auto valid = check_program_traits(value_of); !valid) return scope.refuse(valid.error().message);
  const auto check = read_server_check(value_of, /*chosen_port=*/0);
  if (!check) return scope.refuse(check.error().message);
  const auto traits = read_program_traits(value_of);
  if (traits.wakes_by_name && parse_activation(expanded.activation) != activation_mode::on_demand) {
    scope.refuse("Muster.Service.OnDemand=1 needs activation=\"on-demand\"");
  }
  if (!traits.uses_ice && (is_box || !expanded.adapters.empty() || properties["Muster.Check"] == "ice")) {
    scope.refuse("a server with Muster.Ice=0 cannot have adapters, IceBox services or Muster.Check=ice");
  }
}

/// Expands one server. If it comes from a template, the template's parameters must already be set in the scope.
/// For a server without a template, pass an empty `instance` to `run`.
class server_expansion {
 public:
  server_expansion(descriptor_scope& scope, const IceGrid::ServerDescriptor& source) : scope_{scope}, source_{source} {}

  [[nodiscard]] expanded_server run(const std::string& id, const IceGrid::ServerInstanceDescriptor& instance) && {
    // Skip the server if it has no id, or if the expanded application has reached its size limit.
    if (id.empty() || !scope_.spend(sizeof(IceGrid::IceBoxDescriptor))) return {};
    scope_.set_place_name("server", id);
    scope_.visible_variables().define("server", id);
    const bool is_box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(&source_) != nullptr;
    const auto box = is_box ? std::make_shared<IceGrid::IceBoxDescriptor>() : nullptr;
    out_.server = is_box ? box : std::make_shared<IceGrid::ServerDescriptor>();
    out_.server->id = id;
    out_.is_from_template = !instance._cpp_template.empty();
    expand_server_attributes(*out_.server);
    expand_communicator(scope_, source_, *out_.server);
    scope_.flatten(instance.propertySet, out_.server->propertySet.properties);
    check_endpoints(scope_, *out_.server);
    check_muster_properties(scope_, *out_.server, is_box);
    for (const auto& [service, set] : instance.servicePropertySets) {
      scope_.flatten(set, service_properties_[scope_.text(service, "service")]);
    }
    if (box) expand_services(*box);
    for (const auto& [service, unused] : service_properties_) {
      scope_.refuse(fmt::format("properties are set for the service {}, but the server has no such service",
                                quote_value(service)));
    }
    return std::move(out_);
  }

 private:
  void expand_server_attributes(IceGrid::ServerDescriptor& out) {
    out.activation = scope_.text(source_.activation, "activation");
    const auto mode = parse_activation(out.activation);
    if (!mode) {
      scope_.refuse_value("activation",
                          quote_value(out.activation) + " (allowed values are manual, on-demand, always or session)");
    }
    // Only a server with session activation may use `${session.id}`. Its value is not known yet, so it stays in the
    // text until the second pass of expansion (see variables.hpp).
    if (mode == activation_mode::session) scope_.visible_variables().defer_session_id();
    out.iceVersion = scope_.text(source_.iceVersion, "ice-version");
    const auto parsed_version = parse_ice_version(out.iceVersion);
    if (!parsed_version) {
      scope_.refuse_value("ice-version", quote_value(out.iceVersion) + " is not a version such as 3.6 or 3.7.8");
    }
    ice_version_ = parsed_version.value_or(0);
    out.exe = scope_.required(source_.exe, "executable");
    out.pwd = scope_.text(source_.pwd, "pwd");
    out.user = scope_.text(source_.user, "user");
    out.options = scope_.texts(source_.options, "option");
    out.envs = scope_.texts(source_.envs, "env");
    out.activationTimeout = expand_timeout(source_.activationTimeout, "activation-timeout");
    out.deactivationTimeout = expand_timeout(source_.deactivationTimeout, "deactivation-timeout");
    out.applicationDistrib = source_.applicationDistrib;
    out.distrib = expand_distribution(scope_, source_.distrib);
    out.allocatable = source_.allocatable;
  }

  [[nodiscard]] std::string expand_timeout(std::string_view text, std::string_view attribute) const {
    auto seconds = scope_.integer(text, attribute);
    if (seconds.starts_with('-')) {
      scope_.warn(fmt::format("`{}' is negative, so the node's default applies", attribute));
    }
    return seconds;
  }

  void expand_communicator(const descriptor_scope& scope, const IceGrid::CommunicatorDescriptor& source,
                           IceGrid::CommunicatorDescriptor& out) const {
    out.description = scope.description(source.description);
    scope.flatten(source.propertySet, out.propertySet.properties);
    const property_index properties{out.propertySet.properties};
    for (const auto& adapter : source.adapters) {
      if (!scope.spend(0)) return;  // stop if the expanded application has reached its size limit
      auto expanded = expand_adapter(scope, adapter, properties, ice_version_);
      if (!expanded.id.empty()) out.adapters.push_back(std::move(expanded));
    }
    for (const auto& database : source.dbEnvs) out.dbEnvs.push_back(expand_database(scope, database));
    for (const auto& path : source.logs) out.logs.push_back(scope.required(path, "log path"));
  }

  void expand_services(IceGrid::IceBoxDescriptor& box) {
    std::set<std::string> names;
    for (const auto& instance : services_of(source_)) {
      if (!scope_.spend(sizeof instance + sizeof(IceGrid::ServiceDescriptor))) return;
      auto service = expand_service(instance);
      if (!service) continue;
      if (!names.insert(service->name).second) {
        scope_.refuse(fmt::format("duplicate service {}", quote_value(service->name)));
      }
      if (!instance.descriptor) out_.services_from_templates.insert(service.get());
      box.services.emplace_back().descriptor = std::move(service);
    }
  }

  [[nodiscard]] std::shared_ptr<IceGrid::ServiceDescriptor> expand_service(
      const IceGrid::ServiceInstanceDescriptor& instance) {
    if (instance._cpp_template.empty() == (instance.descriptor == nullptr)) {
      scope_.refuse("a service needs either a template or a descriptor");
    }
    descriptor_scope scope{scope_, "instance of", instance._cpp_template};
    const auto* body = instance.descriptor ? instance.descriptor.get() : bind_template(scope, instance);
    if (body == nullptr) return nullptr;
    auto out = std::make_shared<IceGrid::ServiceDescriptor>();
    // For a service without a template, use the server's scope, so that errors do not say "instance of <template>".
    out->name = expand_directory_name(instance.descriptor ? scope_ : scope, body->name, "service name");
    scope.set_place_name("service", out->name);
    scope.visible_variables().define("service", out->name);
    out->entry = scope.required(body->entry, "entry");
    expand_communicator(scope, *body, *out);
    auto& properties = out->propertySet.properties;
    scope.flatten(instance.propertySet, properties);
    if (const auto overrides = service_properties_.extract(out->name)) {
      properties.insert(properties.end(), overrides.mapped().begin(), overrides.mapped().end());
    }
    check_endpoints(scope, *out);
    return out;
  }

  descriptor_scope& scope_;
  const IceGrid::ServerDescriptor& source_;
  std::int32_t ice_version_{0};
  // The properties that the server instance sets for its services, by service name. An entry is removed when its
  // service is expanded.
  std::map<std::string, IceGrid::PropertyDescriptorSeq> service_properties_;
  expanded_server out_;
};

}  // namespace

expanded_server expand_server(const descriptor_scope& node_scope,
                              const std::shared_ptr<IceGrid::ServerDescriptor>& server) {
  if (!server) {
    node_scope.refuse("a server has no descriptor");
    return {};
  }
  descriptor_scope scope{node_scope, "server", server->id};
  return server_expansion{scope, *server}.run(expand_directory_name(node_scope, server->id, "server id"),
                                              /*instance=*/{});
}

expanded_server expand_server(const descriptor_scope& node_scope, const IceGrid::ServerInstanceDescriptor& instance) {
  descriptor_scope scope{node_scope, "instance of", instance._cpp_template};
  const auto* body = bind_template(scope, instance);
  if (body == nullptr) return {};
  return server_expansion{scope, *body}.run(expand_directory_name(scope, body->id, "server id"), instance);
}

std::string server_id(const descriptor_scope& node_scope, const std::shared_ptr<IceGrid::ServerDescriptor>& server) {
  return server ? without_escapes(node_scope.text(server->id, "server id", variables::use::id)) : "";
}

std::string server_id(const descriptor_scope& node_scope, const IceGrid::ServerInstanceDescriptor& instance) {
  descriptor_scope scope{node_scope, "instance of", instance._cpp_template};
  const auto* body = bind_template(scope, instance);
  return body != nullptr ? without_escapes(scope.text(body->id, "server id", variables::use::id)) : "";
}

IceGrid::DistributionDescriptor expand_distribution(const descriptor_scope& scope,
                                                    const IceGrid::DistributionDescriptor& distribution) {
  IceGrid::DistributionDescriptor out{scope.text(distribution.icepatch, "icepatch"),
                                      scope.texts(distribution.directories, "directory")};
  if (!out.icepatch.empty()) {
    scope.warn(
        "Muster does not support IcePatch2, so the files of `distrib' are not distributed; copy them to the nodes "
        "yourself");
  }
  return out;
}

}  // namespace muster::grid::catalog::descriptor
