#include "muster/grid/daemon/settings/stock_properties.hpp"

#include <algorithm>
#include <regex>

#include "muster/config/endpoint_text.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

constexpr std::string_view plugin_prefix = "Ice.Plugin.";

void remove_from_load_order(config::property_map& properties, std::string_view plugin) {
  const auto order = properties.find("Ice.PluginLoadOrder");
  if (order == properties.end()) return;
  std::string names = fmt::format(" {} ", order->second);
  std::ranges::replace_if(names, [](char c) { return c == ',' || c == '\t'; }, ' ');
  if (const auto offset = names.find(fmt::format(" {} ", plugin)); offset != std::string::npos) {
    order->second = names.erase(offset, plugin.size() + 1);
  }
}

/// Removes each Ice.Plugin.* property that loads Glacier2CryptPermissionsVerifier. Returns whether there was one.
bool remove_crypt_plugin(config::property_map& properties) {
  std::vector<std::string> plugin_properties;
  for (const auto& [name, value] : properties) {
    if (name.starts_with(plugin_prefix) && value.contains(":createCryptPermissionsVerifier")) {
      plugin_properties.push_back(name);
    }
  }
  for (const std::string& name : plugin_properties) remove_plugin(properties, name);
  return !plugin_properties.empty();
}

}  // namespace

bool is_property_of_ice_38(std::string_view name) {
  static const std::regex names{
      R"(Ice\.(Trace\.Dispatch|Warn\.(Executor|SliceLoader)|SliceLoader\.NotFoundCacheSize|WS\.MaxBufferedAmount|)"
      R"(UseOSLog|AcceptClassCycles|PreloadAssemblies|Package\..+)|IceLocatorDiscovery\.(RetryDelay|Trace\.Lookup)|)"
      R"(IceSSL\.(RevocationCheck(CacheOnly)?|CertificateRevocationListFiles)|)"
      R"(Ice\w*\.(Admin|Locator|Reply|Multicast|Server|Internal)\.(PublishedHost|MaxConnections|AllowedOrigins)|)"
      R"(Ice\w*\.(Connection\.(Client|Server)|(Admin|Locator|Reply|Multicast|Server|Internal)\.Connection)\.)"
      R"(((Close|Connect|Idle|Inactivity)Timeout|EnableIdleCheck|MaxDispatches))"};
  constexpr std::size_t length_max = 200;  // prevents a stack overflow: std::regex recurses for each character
  return name.size() <= length_max && std::regex_match(name.begin(), name.end(), names);
}

void remove_plugin(config::property_map& properties, const std::string& property) {
  const std::string plugin = property.substr(plugin_prefix.size());
  properties.erase(property);
  remove_from_load_order(properties, plugin.substr(0, plugin.rfind(".cpp")));
}

void replace_crypt_plugin(config::property_map& properties, std::vector<std::string>& warnings) {
  // `kind` is "" for client sessions and "Admin" for administrative sessions.
  const auto verifier_property = [](const char* kind) {
    return fmt::format("IceGrid.Registry.{}PermissionsVerifier", kind);
  };
  const auto passwords_property = [](const char* kind) {
    return fmt::format("IceGrid.Registry.{}CryptPasswords", kind);
  };
  const auto uses_password_file = [&](const char* kind) {
    return properties.contains(passwords_property(kind)) && !properties.contains(verifier_property(kind));
  };
  // If a password file is configured, icegridregistry loads the plug-in even without an Ice.Plugin property. So the
  // plug-in's properties apply in that case too.
  if (!remove_crypt_plugin(properties) && !uses_password_file("") && !uses_password_file("Admin")) return;
  const auto erase_and_warn = [&](const std::string& ignored, const std::string& effective) {
    if (properties.erase(ignored) != 0) {
      warnings.push_back(fmt::format("{} has no effect, because {} is set", ignored, effective));
    }
  };
  for (const char* kind : {"", "Admin"}) {
    const std::string plugin_property = "Glacier2CryptPermissionsVerifier." + verifier_property(kind);
    if (uses_password_file(kind)) erase_and_warn(plugin_property, passwords_property(kind));
    const auto file = properties.extract(plugin_property);
    if (!file) continue;
    erase_and_warn(verifier_property(kind), plugin_property);
    erase_and_warn(passwords_property(kind), plugin_property);
    properties[passwords_property(kind)] = file.mapped();
  }
}

std::optional<std::string> name_suggested_by_locator(const config::property_map& properties) {
  const std::string replica = config::value_of(properties, "IceGrid.Registry.ReplicaName");
  const locator_settings locator = read_locator(properties);
  // Suggest no name for a slave, or if an instance name is configured (`discovery_instance` holds it).
  if ((!replica.empty() && replica != master_replica_name) || !locator.discovery_instance.empty()) return std::nullopt;
  std::string name = instance_name_of("", locator);
  if (name == default_instance_name) return std::nullopt;
  return name;
}

void set_instance_name(config::property_map& properties, const std::string& name) {
  properties["IceGrid.InstanceName"] = name;
  for (const std::string_view property : registry_proxies()) {
    const auto proxy = config::parse_proxy(config::value_of(properties, property));
    if (!proxy || proxy->category != default_instance_name || !proxy->endpoints.empty() || !proxy->adapter_id.empty()) {
      continue;
    }
    if (proxy->name != "NullPermissionsVerifier" && proxy->name != "NullSSLPermissionsVerifier") continue;
    const char* quote = name.find_first_of(" :@") == std::string::npos ? "" : "\"";
    properties[std::string{property}] = fmt::format("{0}{1}/{2}{0}", quote, name, proxy->name);
  }
}

}  // namespace muster::grid::daemon
