#include "muster/grid/node/configuration.hpp"

#include <algorithm>

namespace muster::grid::node {
namespace {

constexpr std::int32_t first_version_with_escapes = 30300;

void add_unless_set(catalog::descriptor::communicator_plan& communicator, const std::string& name,
                    const std::string& value) {
  if (!value.empty() && property_value(communicator, name).empty()) communicator.properties.push_back({name, value});
}

std::string on_one_line(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  return text;
}

/// Escapes the `reserved` characters, and any leading or trailing spaces. As in IceGrid 3.7, a backslash is doubled
/// only before another backslash or an escaped character, so `C:\dir` stays as it is.
std::string escape(std::string_view text, std::string_view reserved) {
  const std::size_t first = text.find_first_not_of(' ');
  const std::size_t last = text.find_last_not_of(' ');
  const auto is_special = [&](std::size_t i) { return i < first || i > last || reserved.contains(text[i]); };
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool is_doubled = text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '\\' || is_special(i + 1));
    if (is_doubled || is_special(i)) out += '\\';
    out += text[i];
  }
  return out;
}

/// Escapes a property name. A trailing backslash is doubled, because it would otherwise escape the `=` in `name=value`.
std::string escaped_name(std::string_view name) { return escape(name, "#=") + (name.ends_with('\\') ? "\\" : ""); }

bool concerns_tls(std::string_view text) { return text.contains("IceSSL"); }

/// Whether the server has any IceSSL setting. Such a server cannot use the local locator: it may register adapters with
/// its own certificate, which only a replica can verify.
bool configures_tls(const catalog::descriptor::server_plan& plan, const configuration& node_settings) {
  const auto has_tls_property = [](const catalog::descriptor::communicator_plan& communicator) {
    return std::ranges::any_of(communicator.properties, concerns_tls, &catalog::descriptor::property::name);
  };
  return std::ranges::any_of(plan.options, concerns_tls) || std::ranges::any_of(plan.communicators, has_tls_property) ||
         std::ranges::any_of(node_settings.overrides, [](const auto& entry) { return concerns_tls(entry.first); });
}

}  // namespace

bool uses_local_locator(const catalog::descriptor::server_plan& plan, const configuration& node_settings) {
  const auto has_own = [](const auto& communicator) {
    return !property_value(communicator, "Ice.Default.Locator").empty();
  };
  return !node_settings.local_locator.empty() && !configures_tls(plan, node_settings) &&
         std::ranges::none_of(plan.communicators, has_own);
}

catalog::descriptor::server_plan configure(catalog::descriptor::server_plan plan, const configuration& node_settings) {
  if (plan.user.empty()) plan.user = node_settings.default_user;
  const bool may_use_local = !configures_tls(plan, node_settings);
  for (catalog::descriptor::communicator_plan& communicator : plan.communicators) {
    if (communicator.service.empty() && !node_settings.output_directory.empty()) {
      const std::string stem = node_settings.output_directory + "/" + plan.id;
      add_unless_set(communicator, "Ice.StdErr", stem + (node_settings.redirects_error_to_output ? ".out" : ".err"));
      add_unless_set(communicator, "Ice.StdOut", stem + ".out");
    }
    if (may_use_local) add_unless_set(communicator, "Ice.Default.Locator", node_settings.local_locator);
    if (property_value(communicator, "Ice.Default.Locator").empty()) {
      add_unless_set(communicator, "Ice.Default.Locator", node_settings.default_locator);
      for (const auto& [name, value] : node_settings.discovery) add_unless_set(communicator, name, value);
    }
    if (!node_settings.overrides.empty()) communicator.properties.push_back({"# IceGrid.Node.PropertiesOverride", ""});
    for (const auto& [name, value] : node_settings.overrides) communicator.properties.push_back({name, value});
  }
  return plan;
}

std::string_view property_value(const catalog::descriptor::communicator_plan& communicator, std::string_view name) {
  const auto& properties = communicator.properties;
  const auto found =
      std::find_if(properties.rbegin(), properties.rend(), [&](const auto& entry) { return entry.name == name; });
  return found == properties.rend() ? std::string_view{} : std::string_view{found->value};
}

std::string escaped_value(std::string_view value) { return escape(value, "#"); }

std::string configuration_text(const catalog::descriptor::communicator_plan& communicator, std::int32_t ice_version) {
  const bool has_escapes = ice_version == 0 || ice_version >= first_version_with_escapes;
  std::string out = "# The node writes this file. Make changes in the application's descriptor.\n\n";
  for (const catalog::descriptor::property& entry : communicator.properties) {
    const std::string name = on_one_line(entry.name);
    const std::string value = on_one_line(entry.value);
    if (name.starts_with('#') && value.empty()) {  // a comment line
      out += name;
    } else {
      out += has_escapes ? escaped_name(name) : name;
      out += '=';
      out += has_escapes ? escaped_value(value) : value;
    }
    out += '\n';
  }
  return out;
}

std::string configuration_text(const catalog::descriptor::database_plan& database) {
  std::string out;
  for (const catalog::descriptor::property& entry : database.properties) {
    if (entry.name.empty()) continue;
    out += on_one_line(entry.name);
    if (!entry.value.empty()) out.append(" ").append(on_one_line(entry.value));
    out += '\n';
  }
  return out;
}

}  // namespace muster::grid::node
