#include "muster/grid/daemon/settings/property_sources.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "muster/base/trim.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/settings/common_settings.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

struct property_line {
  std::string name;
  std::optional<std::string> value;  ///< nullopt if the line has no `=`
};

property_line split_line(std::string_view line) {
  property_line out;
  for (std::size_t i = 0; i < line.size() && line[i] != '#'; ++i) {
    if (line[i] == '=' && !out.value) {
      out.value.emplace();
      continue;
    }
    // Skip a backslash that escapes the next character.
    if (line[i] == '\\' && line.find_first_of("\\#= ", i + 1) == i + 1) ++i;
    (out.value ? *out.value : out.name) += line[i];
  }
  constexpr std::string_view blanks = " \t\r";
  out.name = std::string{trim(out.name, blanks)};
  if (out.value) out.value = std::string{trim(*out.value, blanks)};
  return out;
}

std::string first_word(const std::string& text) { return text.substr(0, text.find_first_of(" \t=:")); }

bool is_quoted(std::string_view value) {
  return value.size() >= 2 && (value.front() == '"' || value.front() == '\'') &&
         value.find(value.front(), 1) == value.size() - 1;
}

/// Whether the value is in quotes by mistake. For a proxy, `"a b"` is a valid identity, but `"a:tcp"` is a mistake.
bool has_stray_quotes(std::string_view name, std::string_view value) {
  if (!is_quoted(value)) return false;
  const property_spec* spec = find_property(name);
  if (spec == nullptr) return name == "Ice.Default.Host";
  if (spec->kind == value_kind::proxy) return value.find_first_of(":@") != std::string_view::npos;
  return spec->kind == value_kind::path || spec->kind == value_kind::identity;
}

bool has_known_prefix(const config::property_map& properties, const std::string& name) {
  // The prefix IceGridAdmin is accepted because icegridadmin often reads the same configuration file, and because a
  // node uses these properties to log in for --deploy.
  constexpr auto known_prefixes = std::to_array<std::string_view>(
      {"Ice", "IceSSL", "IceMX", "IceGrid", "IceGridAdmin", "IceLocatorDiscovery", "Muster"});
  const std::string prefix = name.substr(0, name.find('.'));
  if (prefix == name) return false;
  if (prefix == "cluster") return properties.contains("IceGrid.Registry.Client.Endpoints");  // only a replica joins one
  return std::ranges::contains(known_prefixes, prefix) || properties.contains("Ice.Plugin." + prefix) ||
         properties.contains("Ice.Plugin." + prefix + ".cpp");
}

/// Whether Ice reads the property as a number. Muster checks such values itself, because Ice's own warning about a bad
/// number goes only to standard error and names no file and line.
bool is_numeric_ice_property(std::string_view name) {
  constexpr auto prefixes = std::to_array<std::string_view>({"Ice.ACM",
                                                             "Ice.Admin.ACM",
                                                             "Ice.Admin.Enabled",
                                                             "Ice.Admin.Logger.Keep",
                                                             "Ice.Admin.MessageSizeMax",
                                                             "Ice.Admin.ThreadPool.",
                                                             "Ice.BackgroundLocatorCacheUpdates",
                                                             "Ice.BatchAutoFlush",
                                                             "Ice.ClassGraphDepthMax",
                                                             "Ice.Compression.Level",
                                                             "Ice.Default.CollocationOptimized",
                                                             "Ice.Default.InvocationTimeout",
                                                             "Ice.Default.LocatorCacheTimeout",
                                                             "Ice.Default.PreferSecure",
                                                             "Ice.Default.SlicedFormat",
                                                             "Ice.Default.Timeout",
                                                             "Ice.IPv",
                                                             "Ice.InitPlugins",
                                                             "Ice.MessageSizeMax",
                                                             "Ice.Override.",
                                                             "Ice.PreferIPv6Address",
                                                             "Ice.TCP.",
                                                             "Ice.ThreadPool.",
                                                             "Ice.Trace.",
                                                             "Ice.UDP.",
                                                             "Ice.Warn.",
                                                             "IceSSL.Check",
                                                             "IceSSL.InitOpenSSL",
                                                             "IceSSL.PasswordRetryMax",
                                                             "IceSSL.Trace.",
                                                             "IceSSL.UsePlatformCAs",
                                                             "IceSSL.Verify"});
  return find_property(name) == nullptr &&
         std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

bool is_int32(std::string_view value) {
  const auto number = config::parse_integer(value);
  return number && std::in_range<std::int32_t>(*number);
}

/// Returns why an Ice 3.8 adapter property has no effect, or an empty string if it has one. This concerns the
/// properties that `translate_ice_38` did not translate.
std::string untranslated_reason(const config::property_map& properties, std::string_view name) {
  const auto* spec = find_property(name);
  if (spec == nullptr || spec->support_level != support::supported) return {};
  if (spec->name.starts_with("Connection.")) return "Ice 3.7 has no such setting for this adapter";
  if (spec->name != "PublishedHost") return {};
  const std::string adapter{name.substr(0, name.rfind('.'))};
  if (adapter == node_adapter || adapter.ends_with("Discovery")) return "Muster publishes no proxies for this adapter";
  return properties.contains(adapter + ".PublishedEndpoints") ? adapter + ".PublishedEndpoints is set" : "";
}

/// Returns why a known property with a valid value has no effect, or an empty string if it has an effect.
std::string no_effect_reason(const config::property_map& properties, std::string_view name, std::string_view value) {
  // A registry, recognized by its LMDB.Path, ignores this property and always uses 3 (CloseOnInvocationAndIdle).
  if (name == "Ice.ACM.Server.Close" && value != "3" && properties.contains("IceGrid.Registry.LMDB.Path")) {
    return "a registry always uses 3";
  }
  if (value == "0" &&
      (name == "Ice.ThreadPool.Client.Serialize" || name == "IceGrid.Registry.Server.ThreadPool.Serialize" ||
       name == "IceGrid.Registry.Internal.ThreadPool.Serialize")) {
    return "this program always uses 1";
  }
  if (name.starts_with("IceLocatorDiscovery.") && name != "IceLocatorDiscovery.InstanceName" &&
      discovery_plugin_properties(properties).empty()) {
    return "the plug-in IceLocatorDiscovery is not loaded";
  }
  constexpr std::string_view discovery_enabled = "IceGrid.Registry.Discovery.Enabled";
  if (name.starts_with("IceGrid.Registry.Discovery.") && name != discovery_enabled &&
      config::value_of(properties, discovery_enabled) == "0") {
    return fmt::format("{} is 0", discovery_enabled);
  }
  for (const char* session : {"IceGrid.Registry.Session", "IceGrid.Registry.AdminSession"}) {
    const std::string manager_prefix = fmt::format("{}Manager.", session);
    const bool needs_endpoints =
        name.starts_with(manager_prefix) || (name == fmt::format("{}Filters", session) && value != "0");
    if (needs_endpoints && !properties.contains(manager_prefix + "Endpoints")) {
      return manager_prefix + "Endpoints is not set";
    }
  }
  if (name.starts_with("Muster.Agent.") && !properties.contains("Muster.Agent.Http.Endpoint")) {
    return "Muster.Agent.Http.Endpoint is not set";
  }
  return untranslated_reason(properties, name);
}

}  // namespace

void property_sources::add_file(std::string_view file, std::string_view text) {
  config::property_map values;
  for (std::size_t line_number = 1; !text.empty(); ++line_number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const auto [name, value] = split_line(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (name.empty() && !value) continue;
    const std::string location = fmt::format("{} line {}", file, line_number);
    if (!value) {
      // Quote only the first word, because the rest of the line may be a password.
      warnings_.push_back(fmt::format("{}: the line that begins with '{}' has no effect, because it has no '='",
                                      location, first_word(name)));
      locations_without_value_[first_word(name)] = location;
    } else if (name.empty()) {
      warnings_.push_back(location + ": the line has no effect, because it has no name before '='");
    } else if (name == "Ice.Config") {
      warnings_.push_back(location +
                          ": Ice.Config has no effect in a file; to load several files, use --Ice.Config=FIRST,SECOND");
    } else {
      if (values.contains(name) && values[name] != *value) {
        warnings_.push_back(
            fmt::format("{}: {} has no effect, because line {} sets it again", locations_[name], name, line_number));
      }
      values[name] = *value;
      locations_[name] = location;
    }
  }
}

std::string property_sources::explain(std::string message, const config::property_map& properties) const {
  // Find the longest property name with which the message begins. The first word is not enough, because a name may
  // contain spaces: the line "export A.B=1" sets the property "export A.B".
  std::string name{first_word(message)};
  for (const auto& [candidate, unused] : locations_) {
    if (candidate.size() > name.size() && message.starts_with(candidate + ' ')) name = candidate;
  }
  if (is_quoted(config::value_of(properties, name))) message += "; Ice takes the quotes literally, so remove them";
  if (const auto location = locations_.find(name); location != locations_.end()) {
    message += fmt::format(" ({})", location->second);
  } else if (const auto bad_line = locations_without_value_.find(name); bad_line != locations_without_value_.end()) {
    message += fmt::format(" ({} has no '=')", bad_line->second);
  }
  return message;
}

void warn_of_unused_properties(const config::property_map& properties, std::vector<std::string>& warnings) {
  for (const auto& [name, value] : properties) {
    if (has_stray_quotes(name, value)) warnings.push_back(fmt::format("{}={} is in quotes", name, value));
    if (is_numeric_ice_property(name) && !is_int32(value)) {
      warnings.push_back(fmt::format("{}={} has no effect, because it is not a whole number", name, value));
    } else if (const std::string reason = no_effect_reason(properties, name, value); !reason.empty()) {
      warnings.push_back(fmt::format("{} has no effect, because {}", name, reason));
    }
    if (has_known_prefix(properties, name)) continue;
    const auto nearest = nearest_property(name);
    warnings.push_back(fmt::format("{} has no effect, unless a plug-in reads it{}", name,
                                   nearest ? fmt::format("; did you mean {}?", *nearest) : ""));
  }
}

}  // namespace muster::grid::daemon
