#pragma once

#include <cstdint>
#include <string_view>
#include <vector>
#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::catalog {

/// The part of `apply` and `replay` for services. Only a proposal is checked against the rules and limits.
[[nodiscard]] result<void> apply_services(state& current, const change_services& change, change_origin origin,
                                          std::uint64_t serial, std::vector<row>& rows);

/// Like `apply_services`, for the registrations that an agent keeps. All ids there are the agent's own, so a
/// registration replaces any other with its id. The checks of the host belong to a record with an empty id.
[[nodiscard]] result<void> apply_at_agent(state& current, const change_services& change, std::uint64_t serial,
                                          std::vector<row>& rows);

/// Whether the edit repeats what is stored, as when a program registers again at intervals.
[[nodiscard]] bool repeats(const service_tables& stored, const service_edit& edit);

/// Ends the adapter's withdrawal, if it has one.
void end_withdrawal(state& current, std::string_view adapter_id, std::vector<row>& rows);

}  // namespace muster::catalog
