#include "muster/grid/daemon/settings/node_settings.hpp"

#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_list.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"

namespace muster::grid::daemon {
namespace {

config::property_map discovery_for_servers(const config::property_map& properties, const std::string& instance_name) {
  config::property_map out = discovery_plugin_properties(properties);
  if (out.empty()) return out;
  out["IceLocatorDiscovery.InstanceName"] = instance_name;
  // Servers do not inherit IceLocatorDiscovery.Reply.Endpoints, because two processes cannot listen on the same port.
  for (const char* suffix : {"Address", "Port", "Interface", "Lookup"}) {
    const auto found = properties.find(fmt::format("IceLocatorDiscovery.{}", suffix));
    if (found != properties.end() && !found->second.empty()) out.insert(*found);
  }
  return out;
}

result<node_settings> read_node_values(const config::property_map& properties) {
  value_reader reader{properties};
  node_settings out;
  out.name = reader.text("IceGrid.Node.Name");
  out.endpoints = reader.text("IceGrid.Node.Endpoints");
  out.data_directory = reader.text("IceGrid.Node.Data");
  out.output_directory = reader.text("IceGrid.Node.Output");
  out.redirects_error_to_output = reader.boolean("IceGrid.Node.RedirectErrToOut");
  out.wait_time = reader.seconds("IceGrid.Node.WaitTime");
  out.disable_on_failure = reader.seconds("IceGrid.Node.DisableOnFailure");
  out.allows_endpoints_override = reader.boolean("IceGrid.Node.AllowEndpointsOverride");
  out.allows_root = reader.boolean("IceGrid.Node.AllowRunningServersAsRoot");
  out.processor_sockets = reader.number_as<std::int32_t>("IceGrid.Node.ProcessorSocketCount");
  out.user_account_mapper = reader.text("IceGrid.Node.UserAccountMapper");
  if (out.user_account_mapper.empty()) out.user_accounts = reader.text("IceGrid.Node.UserAccounts");
  out.servers_ready_token = reader.text("IceGrid.Node.PrintServersReady");
  out.runs_programs = reader.boolean("Muster.Node.RunsPrograms");
  out.starts_without_replica = reader.boolean("Muster.Node.StartsWithoutReplica");
  out.output_bytes_max = reader.number_as<std::uint64_t>("Muster.Node.OutputSizeMax") << 20U;
  out.data_kept_time = reader.seconds("Muster.Node.KeepRemovedData");
  out.programs = {reader.text("Muster.Node.DefaultUser"), reader.text("Muster.Node.EnvironmentFolder")};
  out.locator = read_locator(properties);
  out.instance_name = instance_name_of(reader.text("IceGrid.InstanceName"), out.locator);
  out.discovery = discovery_for_servers(properties, out.instance_name);
  out.trace = {
      .activator = reader.number_as<int>("IceGrid.Node.Trace.Activator"),
      .adapter = reader.number_as<int>("IceGrid.Node.Trace.Adapter"),
      .replica = reader.number_as<int>("IceGrid.Node.Trace.Replica"),
      .server = reader.number_as<int>("IceGrid.Node.Trace.Server"),
  };
  const std::string overrides_text = reader.text("IceGrid.Node.PropertiesOverride");
  if (auto status = reader.outcome(); !status) return fail(status.error());

  if (const auto text = config::value_of(properties, "Muster.Node.Locator.Endpoint"); !text.empty() && text != "none") {
    const auto wanted = parse_host_port(text);
    const auto address = wanted ? config::parse_ip_address(wanted->host) : std::nullopt;
    if (!address || !address->is_loopback() || wanted->host == "0.0.0.0" || wanted->host == "::") {
      return fail(errc::invalid_argument,
                  "Muster.Node.Locator.Endpoint={}: expected a port on loopback, such as 127.0.0.1:4060, or none",
                  text);
    }
    out.local_locator = *wanted;
  }
  auto overrides = parse_property_list(overrides_text);
  if (!overrides) {
    return fail(errc::invalid_argument,
                "IceGrid.Node.PropertiesOverride={}: {}; expected a list such as A.B=1 C.D='two words'", overrides_text,
                overrides.error().message);
  }
  out.properties_override = *std::move(overrides);
  auto log = read_log_settings(properties);
  if (!log) return fail(log.error());
  out.log = *std::move(log);
  auto agent = read_agent_settings(properties);
  if (!agent) return fail(agent.error());
  out.agent = *std::move(agent);
  // Delete old output only in the agent's own directory, because any other may hold files of other programs.
  const auto own_output = out.data_directory.substr(0, out.data_directory.rfind('/') + 1) + "output";
  if (out.agent && out.output_directory != own_output) out.agent->output_kept_time = {};
  return out;
}

/// Checks a node that has no collocated registry.
result<void> check_standalone(const config::property_map& properties, const node_settings& settings,
                              const start_options& start) {
  const char* option = start.read_only                 ? "--readonly"
                       : start.force                   ? "--force"
                       : start.initialise_from_replica ? "--initdb-from-replica"
                                                       : nullptr;
  if (option != nullptr) {
    return fail(errc::invalid_argument, "{}: this option needs IceGrid.Node.CollocateRegistry=1", option);
  }
  if (auto status = check_default_protocol(properties); !status) return status;
  if (settings.locator.default_locator.empty()) {
    if (settings.locator.uses_discovery_plugin) return {};
    return fail(errc::invalid_argument,
                "Ice.Default.Locator is not set; set it to <instance>/Locator:<endpoints of the replicas>, load the "
                "plug-in IceLocatorDiscovery, or set IceGrid.Node.CollocateRegistry=1");
  }
  if (auto status = check_default_locator(settings.locator, /*needs_endpoints=*/true); !status) return status;
  return check_instance_name(settings.instance_name, settings.locator, "node");
}

void warn_of_suspicious_node_settings(const config::property_map& properties, const node_settings& settings,
                                      const start_options& start, std::vector<std::string>& warnings) {
  if (settings.redirects_error_to_output && settings.output_directory.empty()) {
    warnings.emplace_back("IceGrid.Node.RedirectErrToOut has no effect, because IceGrid.Node.Output is not set");
  }
  if (!settings.user_account_mapper.empty() && !config::value_of(properties, "IceGrid.Node.UserAccounts").empty()) {
    warnings.emplace_back("IceGrid.Node.UserAccounts has no effect, because IceGrid.Node.UserAccountMapper is set");
  }
  for (const char* name : {"IceGrid.Node.Data", "IceGrid.Node.Output"}) {
    const std::string path = config::value_of(properties, name);
    if (!start.changes_directory || path.empty() || path.starts_with('/')) continue;
    warnings.push_back(
        fmt::format("{0}={1} is relative and a daemon's working directory is /, so the directory is /{1}; give an "
                    "absolute path, or --nochdir",
                    name, path));
  }
  if (start.warns_of_security && settings.allows_root) {
    warnings.emplace_back(
        "IceGrid.Node.AllowRunningServersAsRoot: if this node runs as root, any administrator of the registry can run "
        "programs as root on this machine");
  }
}

}  // namespace

result<node_settings_with_warnings> read_node_settings(const config::property_map& properties,
                                                       const start_options& start) {
  const bool is_collocated = value_reader{properties}.boolean("IceGrid.Node.CollocateRegistry");
  config::property_map for_node;
  config::property_map for_registry;
  for (const auto& property : properties) {
    (is_collocated && !is_node_property(property.first) ? for_registry : for_node).insert(property);
  }

  std::vector<std::string> warnings;
  if (auto status = check_properties(for_node, daemon_kind::node, warnings); !status) return fail(status.error());
  auto settings = read_node_values(properties);
  if (!settings) return fail(settings.error());
  if (auto status = require("IceGrid.Node.Name", settings->name); !status) return fail(status.error());
  if (auto status = require("IceGrid.Node.Data", settings->data_directory); !status) return fail(status.error());
  warn_of_suspicious_node_settings(properties, *settings, start, warnings);

  if (is_collocated) {
    auto registry = read_registry_settings(for_registry, start);
    if (!registry) return fail(registry.error());
    registry->settings.services.requires_token = settings->agent && settings->agent->requires_token;
    registry->settings.services.has_remote_callers |= settings->agent && settings->agent->services.has_remote_callers;
    settings->registry = std::move(registry->settings);
    warnings.insert(warnings.end(), registry->warnings.begin(), registry->warnings.end());
  } else {
    if (auto status = check_standalone(properties, *settings, start); !status) return fail(status.error());
    warn_if_log_is_lost(start, settings->log, warnings);
  }
  return node_settings_with_warnings{*std::move(settings), std::move(warnings)};
}

}  // namespace muster::grid::daemon
