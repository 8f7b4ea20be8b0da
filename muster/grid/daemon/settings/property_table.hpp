#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::grid::daemon {

/// The form of a property's value.
enum class value_kind : std::uint8_t {
  boolean,  ///< 0 is off, a number above 0 is on
  integer,  ///< from `min` to `max`; this range also applies to the next five kinds
  seconds,
  milliseconds,
  mebibytes,
  bytes,
  percent,
  text,      ///< anything
  identity,  ///< part of an Ice identity: any text without control characters
  path,      ///< a file or directory, without control characters; its existence is not checked here
  endpoints,
  proxy,
  proxy_options,
  host_port,
  level,  ///< a log level
};

/// The effect of setting a property.
enum class support : std::uint8_t {
  supported,
  passed_to_ice,  ///< Ice reads the property; only the form of its value is checked here
  ignored,        ///< the property has no effect, and a warning names it
};

/// The definition of a property. `value_reader` takes defaults and limits from it, and the documentation is generated
/// from it.
struct property_spec {
  /// The full name. In `adapter_suffixes` and `proxy_suffixes` it is only the suffix: `Endpoints` for
  /// `IceGrid.Node.Endpoints`. A final `*` is a wildcard.
  std::string_view name;
  value_kind kind{};
  std::string_view default_value;  ///< the default as text; empty if there is none
  std::int64_t min{};              ///< the smallest allowed number
  std::int64_t max{};
  support support_level{};
  std::string_view description;  ///< may be empty for a `passed_to_ice` property, which Ice's manual describes
  std::string_view alternative;  ///< for `ignored`: what Muster does instead
};

/// Properties with fixed names, in the order of the documentation.
[[nodiscard]] std::span<const property_spec> registry_properties();
/// The properties that each adapter of the registry has, as suffixes such as `Endpoints`, and the names of these
/// adapters.
[[nodiscard]] std::span<const property_spec> adapter_suffixes();
[[nodiscard]] std::span<const std::string_view> registry_adapters();
/// The suffixes that may follow the name of a property that holds a proxy, and the names of the registry's properties
/// that hold one.
[[nodiscard]] std::span<const property_spec> proxy_suffixes();
[[nodiscard]] std::span<const std::string_view> registry_proxies();

/// The properties of a node. In addition, any of `adapter_suffixes` may follow the name `node_adapter`, and any of
/// `proxy_suffixes` may follow `node_proxy`.
[[nodiscard]] std::span<const property_spec> node_properties();
inline constexpr std::string_view node_adapter = "IceGrid.Node";
inline constexpr std::string_view node_proxy = "IceGrid.Node.UserAccountMapper";

/// The properties that make a node an agent.
[[nodiscard]] std::span<const property_spec> agent_properties();

/// The spec for a full name, from any of the tables; null if there is none.
[[nodiscard]] const property_spec* find_property(std::string_view name);

/// The known name that is most similar to a misspelt `name`; nullopt if none is similar enough.
[[nodiscard]] std::optional<std::string> nearest_property(std::string_view name);

/// The range of a numeric property as text, such as " from 1 to 100" or ", at least 0". Empty if any number is allowed.
[[nodiscard]] std::string range_suffix(const property_spec& spec);

/// Describes the allowed values of a property, for messages.
[[nodiscard]] std::string allowed_values(const property_spec& spec);

/// Checks a value against its spec. The error's message is one line for the operator.
[[nodiscard]] result<void> check_value(std::string_view name, const property_spec& spec, std::string_view value);

}  // namespace muster::grid::daemon
