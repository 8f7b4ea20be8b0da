#include "muster/grid/daemon/settings/property_reference.hpp"

#include <fmt/format.h>

#include "muster/grid/daemon/settings/process_properties.hpp"
#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

std::string_view unit_text(value_kind kind) {
  switch (kind) {
    case value_kind::boolean: return "0 or 1";
    case value_kind::integer: return "number";
    case value_kind::seconds: return "s";
    case value_kind::milliseconds: return "ms";
    case value_kind::mebibytes: return "MiB";
    case value_kind::bytes: return "bytes";
    case value_kind::percent: return "%";
    case value_kind::text: return "text";
    case value_kind::identity: return "name";
    case value_kind::path: return "path";
    case value_kind::endpoints: return "endpoints";
    case value_kind::proxy: return "proxy";
    case value_kind::proxy_options: return "proxy options";
    case value_kind::host_port: return "host:port";
    case value_kind::level: return "level";
  }
  return {};
}

/// Escapes `<`, so that Markdown does not treat `<instance>` as HTML.
std::string escape_markup(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '<') out += '\\';
    out += c;
  }
  return out;
}

bool shows_allowed_range(const property_spec& spec) {
  switch (spec.kind) {
    case value_kind::seconds:
    case value_kind::milliseconds:
    case value_kind::mebibytes:
    case value_kind::bytes:
    case value_kind::percent: return true;
    case value_kind::integer: return !spec.name.contains("Trace.");
    default: return false;
  }
}

/// The cell of the column "value": the unit, and the range of a number.
std::string value_text(const property_spec& spec) {
  return fmt::format("{}{}", unit_text(spec.kind), shows_allowed_range(spec) ? range_suffix(spec) : "");
}

/// Appends a Markdown table of the properties. Properties that are passed to Ice and have no description are only
/// listed below the table.
void append_table(std::string& out, std::span<const property_spec> specs) {
  std::string passed_on;
  out += "| property | value | default | meaning |\n| --- | --- | --- | --- |\n";
  for (const property_spec& spec : specs) {
    if (spec.support_level == support::passed_to_ice && spec.description.empty()) {
      passed_on += fmt::format("- `{}`\n", spec.name);
      continue;
    }
    std::string description = escape_markup(spec.description);
    if (spec.support_level == support::ignored) description += fmt::format(" *No effect. {}*", spec.alternative);
    out +=
        fmt::format("| `{}` | {} | {} | {} |\n", spec.name, value_text(spec),
                    spec.default_value.empty() ? std::string{} : fmt::format("`{}`", spec.default_value), description);
  }
  if (!passed_on.empty()) out += "\nThese are passed to Ice, whose manual explains them:\n\n" + passed_on;
}

void append_names(std::string& out, std::span<const std::string_view> names) {
  for (const std::string_view name : names) out += fmt::format("- `{}`\n", name);
  out += "\n";
}

}  // namespace

std::string property_reference() {
  std::string out =
      R"(# Properties of the registry

`muster registry --list-properties` prints this page; a test compares the two.

Give properties in files named by `--Ice.Config=FILE,…` (or the environment variable `ICE_CONFIG`), or on the command
line as `--Name=Value`. A later file overrides an earlier one, and the command line overrides all files, without a
warning. An empty value counts as unset. Numbers must be whole.

The registry checks all values before it opens anything. It also checks the files, certificates and hosts that they
name. At the first invalid value it exits with status 1. One line on standard error then names the property, its value
and what is allowed.

| property | what happens at the start |
| --- | --- |
| an unknown name below `IceGrid.` or `Muster.` | rejected as a probable typo; the message suggests the most similar known name |
| a property that is marked *No effect* below | a warning |
| `IceGrid.Node.…` | a warning, because these properties are only [for nodes](node-properties.md) |
| `Ice.…`, `IceSSL.…`, `IceMX.…` | passed on to Ice; a warning if Ice does not know the name |
| the plug-in `Glacier2CryptPermissionsVerifier` | not loaded, because the registry checks password files itself |
| that plug-in's password file, `Glacier2CryptPermissionsVerifier.IceGrid.Registry.PermissionsVerifier` | read as `IceGrid.Registry.CryptPasswords`; likewise `….AdminPermissionsVerifier` as `….AdminCryptPasswords` |
| any other name, except `IceGridAdmin.…` and those that begin with the name of a loaded plug-in | a warning |
| a line without `=`, or a line that a later line of the same file overrides | a warning |
| a property of a disabled feature, or a word such as `true` where Ice expects a number | a warning |

Messages name the file and line of a property.

On a slave `Ice.MessageSizeMax` must be 0 or at least 512 (KB), because replicas exchange messages of up to 320 KB.

A replica with a name other than `Master` is a slave until it is promoted or takes over. It needs `Ice.Default.Locator`
with the endpoints of one or more replicas, or the plug-in `IceLocatorDiscovery`.

## The registry

)";
  append_table(out, registry_properties());
  out +=
      "\n## Log, output and user\n\nThese properties also apply to nodes. Relative paths start at the working "
      "directory. With `--daemon` that is `/`,\nunless you also give `--nochdir`.\n\n";
  append_table(out, process_properties());
  out +=
      "\n## Object adapters\n\nTo configure one of these adapters, append a dot and a suffix from the table to its "
      "name:\n\n";
  append_names(out, registry_adapters());
  append_table(out, adapter_suffixes());
  out += "\n`Locator` and `Router` hold proxies, so they also take the suffixes of the next section.\n\n";
  out += "## Proxies\n\nThese properties hold a proxy and take the suffixes below:\n\n";
  append_names(out, registry_proxies());
  append_table(out, proxy_suffixes());
  return out;
}

std::string node_property_reference() {
  std::string out =
      R"(# Properties of a node

`muster node --list-properties` prints this page; a test compares the two.

A node reads and checks its properties [as the registry does](properties.md). The registry's properties have an effect
on a node only with `IceGrid.Node.CollocateRegistry`.

A node finds the replicas in one of three ways, and configures its servers to find the same ones:

| if the node has | then a server that sets no `Ice.Default.Locator` gets |
| --- | --- |
| `Ice.Default.Locator` | the same value |
| the plug-in `IceLocatorDiscovery` | the plug-in, with the node's `InstanceName`, `Address`, `Port`, `Interface` and `Lookup` |
| only a collocated registry | the locator of that registry |

`IceGrid.InstanceName`, `Muster.Log.Level` and the log's destination work [as in the registry](properties.md).

## The node

)";
  append_table(out, node_properties());
  out += fmt::format(
      "\nProperties of an [object adapter](properties.md#object-adapters) named `{}` are accepted, but have no\n"
      "effect, because the node does not listen.\n",
      node_adapter);
  out += fmt::format("`{}` is configured like [other proxies](properties.md#proxies).\n", node_proxy);
  out += "\n## The agent\n\n[`muster agent`](../guide/agents.md) sets these properties from its options.\n\n";
  append_table(out, agent_properties());
  return out;
}

}  // namespace muster::grid::daemon
