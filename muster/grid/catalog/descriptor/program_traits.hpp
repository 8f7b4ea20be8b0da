#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/catalog/descriptor/port_names.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"

namespace muster::grid::catalog::descriptor {

/// Returns a server's property, or an empty text if it is not set.
using property_source = std::function<std::string_view(const std::string& name)>;

/// The property that names an environment file on the server's machine.
inline constexpr const char* environment_file_property = "Muster.EnvironmentFile";
/// The entry in a server's environment that asks an agent to give the server's application its own user id.
inline constexpr std::string_view own_user_variable = "MUSTER_OWN_USER=1";

/// How a server's program is run, according to the server's properties (docs/guide/programs.md#how-programs-are-run).
struct program_traits {
  bool uses_ice{true};          ///< false if the server sets `Muster.Ice=0`
  bool has_chosen_port{false};  ///< the node chooses the port (`Muster.Service.Port=auto`)
  bool wakes_by_name{false};    ///< a caller of the service can start the server (`Muster.Service.OnDemand=1`)
  port_names more_ports{};

  friend bool operator==(const program_traits&, const program_traits&) = default;
};

/// Reads the traits from a server's properties. Never fails: an invalid flag counts as the default, and invalid port
/// names are kept. `check_program_traits` finds such values.
[[nodiscard]] program_traits read_program_traits(const property_source& value_of);
[[nodiscard]] result<void> check_program_traits(const property_source& value_of);
/// Parses `Muster.StopSignal` into a name such as "SIGTERM", which is also the default. The node sends this signal to
/// stop a server that has not registered an `Ice::Process` object.
[[nodiscard]] result<std::string> read_stop_signal(std::string_view text);
[[nodiscard]] bool has_environment_file(const server_entry& server);
[[nodiscard]] bool has_named_ports(const server_entry& server);
/// Returns a function that looks up the server's properties in `plan`. The plan must outlive that function.
[[nodiscard]] property_source properties_of(const server_plan& plan);

/// Reads a server's health check from its properties, and fills in the ports that the node has chosen. A program
/// without Ice that starts on demand gets a TCP check of its port by default, because callers wait until its check
/// passes.
[[nodiscard]] result<std::optional<health_check>> read_server_check(const property_source& value_of,
                                                                    std::uint16_t chosen_port,
                                                                    named_ports more_ports = {});

/// Replaces each `{port}` with the port number. `${port}` is left unchanged, because it is meant for a shell.
[[nodiscard]] std::string with_port(std::string_view text, std::uint16_t port);
/// Puts the port into the plan's options and environment, and adds the variable `PORT`.
[[nodiscard]] server_plan with_port(server_plan plan, std::uint16_t port);
[[nodiscard]] server_plan with_named_ports(server_plan plan, const named_ports& ports);

}  // namespace muster::grid::catalog::descriptor
