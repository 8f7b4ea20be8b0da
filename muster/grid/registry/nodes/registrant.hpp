#pragma once

#include <string>

#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/registration.hpp"
#include "muster/grid/trust/machine_table.hpp"

/// Decides who may change a deployed server's registration if certificates have roles, or if the caller is another
/// local user; see docs/reference/access.md.
namespace muster::grid::registry {

/// Whether the caller's certificate is that of a machine of the grid.
[[nodiscard]] bool is_machine(const registrant& caller, const trust::machine_table& machines);

/// Checks that the caller may register or deregister an adapter of `server`. An empty `adapter` stands for the server's
/// process object.
[[nodiscard]] registration_outcome may_speak_for(const registrant& caller,
                                                 const catalog::descriptor::server_entry& server,
                                                 const std::string& adapter, const published_state& state,
                                                 const trust::machine_table& machines);

}  // namespace muster::grid::registry
