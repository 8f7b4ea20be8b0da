#pragma once

#include <string_view>
#include <vector>
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/state.hpp"

/// Functions that inspect a `service_edit`, shared by replicas and agents.
namespace muster::grid::services {

/// The id of the check that an agent adds to its host while the machine no longer has the agent's advertised address.
inline constexpr std::string_view address_check_id = "machineAddress";

/// The checks that the edit registers, except those of external hosts.
[[nodiscard]] std::vector<catalog::check_definition*> checks_in(catalog::service_edit& edit);

/// Fails with `not_found` if the edit reports on a check that has no TTL.
[[nodiscard]] result<void> check_report(const catalog::state& stored, const catalog::service_edit& edit);

/// Whether the edit changes the maintenance or the checks of the agent's host `own`, which apply to all of the host's
/// instances, including the deployed ones. Reporting that such a check passes does not count.
[[nodiscard]] bool affects_whole_host(const catalog::service_edit& edit, const catalog::host& own);

/// Whether the edit is a removal. Such an edit has reached its goal if its target does not exist.
[[nodiscard]] bool is_removal(const catalog::service_edit& edit);

}  // namespace muster::grid::services
