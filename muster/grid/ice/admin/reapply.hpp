#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"
#include "muster/grid/catalog/change.hpp"

namespace muster::grid::ice {

/// Reapplies, at the master, changes that a replica dropped after a failover because the new master never received
/// them. It acts as an ordinary client, through `IceGrid::Admin` and `Ice::LocatorRegistry`. It reads
/// `Ice.Default.Locator`, `IceGridAdmin.Username` and `IceGridAdmin.Password` from `properties`.
///
/// The changes are applied one by one, in order. A change may fail, for example because its object already exists; the
/// others are still tried. `report` is called for each change with its index and either an error or a string. The
/// string is the proxy that the change replaced or removed; it is empty if there was none.
///
/// Returns how many changes were applied. An error means that logging in to the master failed, so no change was tried.
/// The function blocks, so it is meant for command-line tools.
[[nodiscard]] result<std::size_t> reapply(std::span<const catalog::change> changes,
                                          const config::property_map& properties,
                                          const std::function<void(std::size_t, const result<std::string>&)>& report);

}  // namespace muster::grid::ice
