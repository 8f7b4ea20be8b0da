#pragma once

#include <set>
#include <string>
#include <string_view>

#include "muster/base/named_ports.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::catalog::descriptor {

/// The property that lists, separated by commas, the names of the extra ports that the node chooses for a server.
inline constexpr const char* port_names_property = "Muster.Service.Ports";
/// The name under which a server's main port (`Muster.Service.Port`) appears among its named ports.
inline constexpr const char* default_port_name = "default";

using port_names = std::set<std::string>;

[[nodiscard]] port_names split_port_names(std::string_view list);
[[nodiscard]] result<void> check_port_names(const port_names& names);
/// Returns the NAME of each placeholder `{port.NAME}` in the text.
[[nodiscard]] port_names port_names_in(std::string_view text);
/// Replaces each `{port.NAME}` with that port's number. `${port.NAME}` is left unchanged, because it is meant for a
/// shell.
[[nodiscard]] std::string with_named_ports(std::string text, const named_ports& ports);
/// The name of a port's environment variable, such as `PORT_ADMIN_API` for `admin-api`.
[[nodiscard]] std::string port_variable(std::string_view name);

}  // namespace muster::grid::catalog::descriptor
