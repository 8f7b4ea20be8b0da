#pragma once

#include <cstdint>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Applies a change to service registrations, for `apply` and `replay`. Only new changes (`change_origin::proposal`)
/// are checked against the rules and limits.
[[nodiscard]] result<void> apply_services(state& current, const change_services& change, change_origin origin,
                                          std::uint64_t serial, std::vector<row>& rows);

/// Applies a change to the registrations that an agent stores. All of them belong to the agent's machine, so a
/// registration always updates an earlier one with the same id, even if the address differs. The host's own checks are
/// stored in a record with an empty id.
[[nodiscard]] result<void> apply_at_agent(state& current, const change_services& change, std::uint64_t serial,
                                          std::vector<row>& rows);

/// Whether the edit only repeats a stored registration or a check's stored status, as when a program registers again
/// periodically.
[[nodiscard]] bool repeats(const service_tables& stored, const service_edit& edit);

/// Removes the record, if any, that excludes the adapter from lookups of its replica group after a failed health check.
void end_withdrawal(state& current, std::string_view adapter_id, std::vector<row>& rows);

}  // namespace muster::grid::catalog
