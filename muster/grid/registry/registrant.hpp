#pragma once

#include <string>

#include "muster/grid/registry/published_state.hpp"
#include "muster/grid/registry/registration.hpp"
#include "muster/grid/trust/machine_book.hpp"

/// Who may speak for a deployed server where the grid has roles; see docs/reference/access.md.
namespace muster::registry {

/// Whether the caller's certificate is that of a machine of the grid.
[[nodiscard]] bool is_machine(const registrant& caller, const trust::machine_book& machines);

/// For the registration of one of the server's adapters, or its removal. An empty `adapter` stands for the server's
/// process object.
[[nodiscard]] registration_outcome may_speak_for(const registrant& caller, const descriptor::server_entry& server,
                                                 const std::string& adapter, const published_state& state,
                                                 const trust::machine_book& machines);

}  // namespace muster::registry
