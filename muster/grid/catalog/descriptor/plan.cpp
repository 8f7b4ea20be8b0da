#include "muster/grid/catalog/descriptor/plan.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/descriptor/values.hpp"
#include "muster/grid/catalog/descriptor/variables.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

/// The second pass of expansion (see variables.hpp): it substitutes the `${node.*}` variables and `${session.id}` in
/// every string of a server's descriptor. It works on copies, because other threads may be reading the originals.
class second_pass {
 public:
  second_pass(const node_facts& facts, const std::string& session)
      : facts_{{"node.os", facts.os},
               {"node.hostname", facts.hostname},
               {"node.release", facts.release},
               {"node.version", facts.version},
               {"node.machine", facts.machine},
               {"node.data", facts.data_directory},
               {"node.datadir", facts.data_directory}} {
    if (!session.empty()) facts_.emplace("session.id", session);
  }

  template <typename Class>
  [[nodiscard]] std::shared_ptr<Class> resolved_copy(const Class& source) {
    auto copy = std::make_shared<Class>(source);
    visit(*copy);
    return copy;
  }
  [[nodiscard]] bool is_within_budget() const noexcept { return budget_.left() != 0; }

 private:
  void visit(std::string& text) {
    if (text.contains("${")) text = substitute_deferred(text, facts_, budget_);
  }
  void visit(IceGrid::ServiceInstanceDescriptor& instance) {
    instance.descriptor = resolved_copy(*instance.descriptor);
  }
  template <typename Element>
  void visit(std::vector<Element>& elements) {
    for (auto& element : elements) visit(element);
  }
  template <typename Value>
  void visit([[maybe_unused]] Value& value) {
    if constexpr (!std::is_same_v<Value, bool>) {
      // `ice_tuple` returns const references. Casting the const away is safe, because `value` is not const.
      std::apply(
          [this]<typename... Member>(const Member&... members) { (this->visit(const_cast<Member&>(members)), ...); },
          value.ice_tuple());
    }
  }

  variables::values facts_;
  work_budget budget_{server_bytes_max};
};

/// Returns the argument that gives IceBox the path of a service's configuration file. The path is escaped twice: IceBox
/// first splits the arguments like a shell, and then parses each like a line of a configuration file.
[[nodiscard]] std::string config_argument(std::string_view path) {
  std::string out = "--Ice.Config='";
  for (const char byte : path) {
    if (byte == '\\' || byte == '#') out += '\\';
    out += byte;
    // The ' just written closed the quotes. Add a literal ' in double quotes, and reopen the single quotes.
    if (byte == '\'') out += "\"'\"'";
  }
  return out + "'";
}

/// Adds the configuration of a server and its services to a `server_plan`, in the order in which icegridnode writes it.
class configuration_writer {
 public:
  configuration_writer(const IceGrid::ServerDescriptor& server, const node_facts& facts, server_plan& plan)
      : server_{server},
        descriptor_properties_{server.propertySet.properties},
        directory_{facts.data_directory + "/servers/" + server.id},
        plan_{plan} {}

  void write() {
    plan_.communicators.emplace_back();
    set("# Server configuration");
    write_admin_properties();
    set("Ice.ProgramName", server_.id);
    if (dynamic_cast<const IceGrid::IceBoxDescriptor*>(&server_) != nullptr) write_icebox();
    write_communicator(server_, "Server");
    const auto first_service_adapter = plan_.adapters.size();
    for (const auto& instance : services_of(server_)) {
      plan_.communicators.push_back({.service = instance.descriptor->name});
      write_communicator(*instance.descriptor, "Service");
    }
    // Keep the IceBox active when an administrator stops one of its services, by making the node ignore the services'
    // adapters. Do that only if IceBox registers its `Ice::Process` object, because that registration then tells the
    // node that all services have started.
    if (!has_admin_object() || !plan_.registers_process) return;
    for (auto i = first_service_adapter; i != plan_.adapters.size(); ++i) plan_.adapters[i].has_server_lifetime = false;
  }

 private:
  /// Whether the server's Ice version, 3.3 or later, has an admin object. In older versions an object adapter registers
  /// `Ice::Process` instead.
  [[nodiscard]] bool has_admin_object() const noexcept { return plan_.ice_version == 0 || plan_.ice_version >= 30300; }

  /// Appends a property, or a comment line if `name` begins with `#`.
  void set(std::string name, std::string_view value = {}) {
    plan_.communicators.back().properties.push_back({std::move(name), std::string{value}});
  }
  /// Sets the property unless the descriptor sets it. Returns the value that the server will see.
  std::string_view set_default(const std::string& name, std::string_view value) {
    if (descriptor_properties_.contains(name)) return descriptor_properties_[name];
    set(name, value);
    return value;
  }

  void write_admin_properties() {
    set(has_admin_object() ? "Ice.Admin.ServerId" : "Ice.ServerId", server_.id);
    const auto traits = read_program_traits([this](const std::string& name) { return descriptor_properties_[name]; });
    if (!has_admin_object() || !traits.uses_ice) {
      plan_.registers_process = false;
    } else if (descriptor_properties_.contains("Ice.Admin.Enabled")) {
      plan_.registers_process = parse_integer(descriptor_properties_["Ice.Admin.Enabled"]).value_or(0) > 0;
    } else {
      plan_.registers_process = !set_default("Ice.Admin.Endpoints", "tcp -h localhost").empty();
    }
  }

  void write_icebox() {
    std::string load_order;
    for (const auto& instance : services_of(server_)) {
      const auto& service = *instance.descriptor;
      set("IceBox.Service." + service.name,
          fmt::format("{} {}", service.entry, config_argument(directory_ + "/config/config_" + service.name)));
      load_order.append(load_order.empty() ? "" : " ").append(service.name);
    }
    set("IceBox.LoadOrder", load_order);
    if (!has_admin_object()) {
      plan_.registers_process = set_default("IceBox.ServiceManager.RegisterProcess", "1") != "0";
      set_default("IceBox.ServiceManager.Endpoints", "tcp -h 127.0.0.1");
    }
    if (descriptor_properties_.contains("IceBox.ServiceManager.Endpoints")) {
      set_default("IceBox.InstanceName", server_.id);
    }
  }

  void write_communicator(const IceGrid::CommunicatorDescriptor& communicator, std::string_view kind) {
    const property_index properties{communicator.propertySet.properties};
    std::set<std::string> written_names;
    for (const auto& adapter : communicator.adapters) {
      set("# Object adapter " + adapter.name);
      const auto endpoints = adapter.name + ".Endpoints";
      if (written_names.insert(endpoints).second) set(endpoints, properties[endpoints]);
      write_adapter(adapter);
    }
    for (const auto& database : communicator.dbEnvs) write_database(database);
    plan_.logs.append_range(communicator.logs);
    bool has_heading = false;
    for (const auto& entry : communicator.propertySet.properties) {
      if (written_names.contains(entry.name)) continue;
      if (!std::exchange(has_heading, true)) set(fmt::format("# {} descriptor properties", kind));
      set(entry.name, entry.value);
    }
  }

  void write_adapter(const IceGrid::AdapterDescriptor& adapter) {
    plan_.adapters.push_back({adapter.id, adapter.name, adapter.replicaGroupId, adapter.serverLifetime});
    set(adapter.name + ".AdapterId", adapter.id);
    if (!adapter.replicaGroupId.empty()) set(adapter.name + ".ReplicaGroupId", adapter.replicaGroupId);
    if (has_admin_object() || !adapter.registerProcess) return;
    set(adapter.name + ".RegisterProcess", "1");
    plan_.registers_process = true;
  }

  void write_database(const IceGrid::DbEnvDescriptor& database) {
    set("# Database environment " + database.name);
    set("Freeze.DbEnv." + database.name + ".DbHome",
        database.dbHome.empty() ? directory_ + "/dbs/" + database.name : database.dbHome);
    if (!database.dbHome.empty()) return;
    plan_.databases.push_back({.name = database.name});
    for (const auto& entry : database.properties) {
      plan_.databases.back().properties.push_back({entry.name, entry.value});
    }
  }

  const IceGrid::ServerDescriptor& server_;
  property_index descriptor_properties_;
  std::string directory_;
  server_plan& plan_;
};

}  // namespace

result<std::shared_ptr<IceGrid::ServerDescriptor>> resolved_descriptor(const server_entry& entry,
                                                                       const node_facts& facts,
                                                                       const std::string& session) {
  if (!entry.problem.empty()) return fail(error{errc::invalid_argument, entry.problem});
  second_pass pass{facts, session};
  const auto* box = dynamic_cast<const IceGrid::IceBoxDescriptor*>(entry.server.get());
  auto server = box != nullptr ? pass.resolved_copy(*box) : pass.resolved_copy(*entry.server);
  if (pass.is_within_budget()) return server;
  return fail(errc::invalid_argument,
              "application {}: node {}: server {}: the server's descriptor is too large, because the node's variables "
              "add more than {} MiB",
              quote_value(entry.application), quote_value(entry.node), quote_value(entry.id), server_bytes_max >> 20U);
}

result<server_plan> make_plan(const server_entry& entry, const node_facts& facts, const server_owner& owner) {
  const auto resolved = resolved_descriptor(entry, facts, owner.session);
  if (!resolved) return fail(resolved.error());
  const auto& server = **resolved;
  server_plan plan{.id = entry.id,
                   .application = entry.application,
                   .executable = server.exe,
                   .options = server.options,
                   .environment = server.envs,
                   .working_directory = server.pwd,
                   .user = server.user,
                   .activation = parse_activation(server.activation).value_or(activation_mode::manual),
                   .activation_timeout_s = std::max(0, parse_integer(server.activationTimeout).value_or(0)),
                   .deactivation_timeout_s = std::max(0, parse_integer(server.deactivationTimeout).value_or(0)),
                   .ice_version = parse_ice_version(server.iceVersion).value_or(0)};
  configuration_writer{server, facts, plan}.write();
  if (has_session_activation(entry)) plan.allocation = owner.allocation;
  // Clear a `user` that contains `${session.id}` while no session has allocated the server. The variable is still
  // unexpanded, so the value is not a valid account.
  if (plan.allocation == 0 && entry.server->user.contains("${session.id}")) plan.user.clear();
  return plan;
}

bool has_session_activation(const server_entry& entry) {
  return parse_activation(entry.server->activation) == activation_mode::session;
}

}  // namespace muster::grid::catalog::descriptor
