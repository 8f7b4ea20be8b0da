#include "muster/grid/daemon/settings/common_settings.hpp"

#include <algorithm>
#include <cctype>

#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

/// A property of an older version of Ice, and the text that follows its name in the warning.
struct obsolete_property {
  std::string_view name;
  std::string_view advice;
};

constexpr obsolete_property obsolete_properties[] = {
    {"IceGrid.Registry.Data",
     "is for Ice versions before 3.7 and has no effect; set IceGrid.Registry.LMDB.Path instead"},
    {"IceGrid.Registry.Admin.Endpoints",
     "is for Ice versions before 3.3 and has no effect; administrative clients use IceGrid.Registry.Client.Endpoints"},
    {"IceGrid.Registry.DefaultEncoding", "does not exist in Ice 3.7 and has no effect"},
};

bool has_icegrid_or_muster_prefix(std::string_view name) {
  constexpr std::string_view prefixes[] = {"icegrid.", "muster."};
  return std::any_of(std::begin(prefixes), std::end(prefixes), [&](std::string_view prefix) {
    return name.size() > prefix.size() &&
           std::equal(prefix.begin(), prefix.end(), name.begin(), [](char expected, char actual) {
             return expected == static_cast<char>(std::tolower(static_cast<unsigned char>(actual)));
           });
  });
}

result<void> check_known_property(std::string_view name, const property_spec& spec, std::string_view value,
                                  std::vector<std::string>& warnings) {
  if (auto status = check_value(name, spec, value); !status) return status;
  if (spec.support_level == support::ignored) {
    warnings.push_back(fmt::format("{}={} has no effect. {}", name, value, spec.alternative));
  }
  return {};
}

result<void> refuse_unknown(std::string_view name, daemon_kind program) {
  if (const auto nearest = nearest_property(name)) {
    return fail(errc::invalid_argument, "{}: no such property; did you mean {}?", name, *nearest);
  }
  return fail(errc::invalid_argument, "{}: no such property; muster {} --list-properties shows the known ones", name,
              program == daemon_kind::node ? "node" : "registry");
}

bool is_for_other_program(std::string_view name, daemon_kind program) {
  if (program == daemon_kind::registry) return is_node_property(name);
  return name.starts_with("IceGrid.Registry.") || name.starts_with("Muster.Registry.");
}

}  // namespace

bool is_node_property(std::string_view name) {
  return name.starts_with("IceGrid.Node.") || name.starts_with("Muster.Node.") || name.starts_with("Muster.Agent.");
}

result<void> check_anonymous_right(std::string_view name, std::string_view right) {
  if (right == "none" || right == "read" || right == "register") return {};
  return fail(errc::invalid_argument, "{}={}: expected none, read or register", name, right);
}

result<void> check_properties(const config::property_map& properties, daemon_kind program,
                              std::vector<std::string>& warnings) {
  for (const auto& [name, value] : properties) {
    if (value.empty() || (!has_icegrid_or_muster_prefix(name) && find_property(name) == nullptr)) continue;
    if (name.starts_with("IceGrid.AdminRouter.")) {
      warnings.push_back(fmt::format("{} has no effect, because Muster has no object adapter of that name", name));
    } else if (is_for_other_program(name, program)) {
      warnings.push_back(fmt::format("{} has no effect, because {}", name,
                                     program == daemon_kind::node ? "IceGrid.Node.CollocateRegistry is off"
                                                                  : "this program is a registry and not a node"));
    } else if (const property_spec* spec = find_property(name)) {
      if (auto status = check_known_property(name, *spec, value, warnings); !status) return status;
    } else {
      const auto* obsolete = std::ranges::find(obsolete_properties, std::string_view{name}, &obsolete_property::name);
      if (obsolete == std::end(obsolete_properties)) return refuse_unknown(name, program);
      warnings.push_back(fmt::format("{} {}", name, obsolete->advice));
    }
  }
  return {};
}

result<void> require(std::string_view name, std::string_view value) {
  if (!value.empty()) return {};
  return fail(errc::invalid_argument, "{} is not set; it needs {}", name, allowed_values(*find_property(name)));
}

config::property_map discovery_plugin_properties(const config::property_map& properties) {
  constexpr std::string_view prefix = "Ice.Plugin.";
  config::property_map out;
  for (auto it = properties.lower_bound(prefix); it != properties.end() && it->first.starts_with(prefix); ++it) {
    const auto& [name, value] = *it;
    if (value.empty() || value == "0") continue;
    // The operator may give the plug-in any name, so also search the value, which names the plug-in's entry point.
    if (name == "Ice.Plugin.IceLocatorDiscovery" || value.contains("IceLocatorDiscovery")) out.insert(*it);
  }
  return out;
}

locator_settings read_locator(const config::property_map& properties) {
  locator_settings out;
  out.default_locator = config::value_of(properties, "Ice.Default.Locator");
  out.uses_discovery_plugin = !discovery_plugin_properties(properties).empty();
  out.discovery_instance = config::value_of(properties, "IceLocatorDiscovery.InstanceName");
  if (out.discovery_instance.empty()) out.discovery_instance = config::value_of(properties, "IceGrid.InstanceName");
  return out;
}

result<void> check_default_locator(const locator_settings& locator, bool needs_endpoints) {
  const auto proxy = config::parse_proxy(locator.default_locator);
  if (!proxy) {
    return fail(errc::invalid_argument, "Ice.Default.Locator={}: {}; expected <instance>/Locator:<endpoints>",
                locator.default_locator, proxy.error().message);
  }
  // A replica serves its locator only under the names `Locator` and `Locator-<replica name>`.
  if (proxy->name != "Locator" && !proxy->name.starts_with("Locator-")) {
    return fail(errc::invalid_argument,
                "Ice.Default.Locator={}: the name in its identity is '{}'; expected <instance>/Locator:<endpoints>",
                locator.default_locator, proxy->name);
  }
  if (needs_endpoints && proxy->endpoints.empty()) {
    return fail(errc::invalid_argument,
                "Ice.Default.Locator={}: it has no endpoints; expected <instance>/Locator:<endpoints of the replicas>",
                locator.default_locator);
  }
  return {};
}

std::string instance_name_of(const std::string& configured, const locator_settings& locator) {
  if (!configured.empty()) return configured;
  if (!locator.discovery_instance.empty()) return locator.discovery_instance;
  const auto proxy = config::parse_proxy(locator.default_locator);
  return proxy && !proxy->category.empty() ? proxy->category : "IceGrid";
}

result<void> check_instance_name(std::string_view name, const locator_settings& locator, std::string_view role) {
  const auto proxy = config::parse_proxy(locator.default_locator);
  if (!proxy || proxy->category == name) return {};
  return fail(errc::invalid_argument,
              "IceGrid.InstanceName={}: on a {} it must be the category of Ice.Default.Locator, which is '{}' (the "
              "part before /Locator)",
              name, role, proxy->category);
}

result<void> check_default_protocol(const config::property_map& properties) {
  constexpr std::string_view protocols = "tcp, ssl, ws, wss";
  const std::string protocol = config::value_of(properties, "Ice.Default.Protocol");
  if (!protocol.empty() && !std::ranges::contains(config::cluster_transports, protocol)) {
    return fail(errc::invalid_argument, "Ice.Default.Protocol={}: it must be one of {}", protocol, protocols);
  }
  return {};
}

std::vector<config::endpoint_text> resolved_endpoints(const config::property_map& properties, std::string_view text) {
  auto endpoints = config::parse_endpoints(text).value_or(std::vector<config::endpoint_text>{});
  const auto value_or = [&](std::string_view name, const char* fallback) {
    const auto found = properties.find(name);
    return found == properties.end() || found->second.empty() ? std::string{fallback} : found->second;
  };
  const std::string host = value_or("Ice.Default.Host", "");
  for (config::endpoint_text& endpoint : endpoints) {
    if (endpoint.transport == "default") endpoint.transport = value_or("Ice.Default.Protocol", "tcp");
    if (!endpoint.host && !host.empty()) endpoint.host = host;
  }
  return endpoints;
}

void warn_if_log_is_lost(const start_options& start, const log_settings& log, std::vector<std::string>& warnings) {
  if (start.closes_file_descriptors && log.target == log_target::standard_error && log.error_file.empty()) {
    warnings.emplace_back(
        "the log is lost, because a daemon closes standard error; set Ice.LogFile, Ice.UseSyslog or "
        "Ice.UseSystemdJournal, or use --noclose");
  }
}

}  // namespace muster::grid::daemon
