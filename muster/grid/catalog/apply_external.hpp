#pragma once

#include <cstdint>
#include <vector>
#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/service_tables.hpp"

/// Applies changes to *external* hosts, which have no agent. A caller writes such a host to the catalog, with its
/// instances and the states of their checks.
namespace muster::grid::catalog {

struct change_context {
  std::int64_t time_ms{0};
  change_origin origin{};
  std::uint64_t serial{0};
};

[[nodiscard]] result<void> apply_external(service_tables& stored, const register_external& edit,
                                          const change_context& context, std::vector<row>& rows);
/// Removes an external host, or one of its instances or checks. Fails with `not_found` if there is nothing to remove.
[[nodiscard]] result<void> apply_external(service_tables& stored, const deregister_external& edit,
                                          std::vector<row>& rows);

[[nodiscard]] bool repeats_external(const service_tables& stored, const register_external& edit);

}  // namespace muster::grid::catalog
