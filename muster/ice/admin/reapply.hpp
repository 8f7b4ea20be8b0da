#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/catalog/change.hpp"
#include "muster/config/property_map.hpp"

namespace muster::ice {

/// A replica drops the changes that the current master does not have. This function applies such changes again at the
/// master. It acts as an ordinary client, through `IceGrid::Admin` and `Ice::LocatorRegistry`. The properties
/// give the default locator and, for the session, `IceGridAdmin.Username` and `IceGridAdmin.Password`.
///
/// The changes are applied one by one, in order. A change may fail, for example because its object already exists; the
/// others are still tried. `report` is called for each change with its index and its outcome. The outcome is an error,
/// or the object's or adapter's old proxy as text, if the change replaced or removed it (otherwise an empty string).
///
/// Returns how many changes were applied. An error means that the master gave no session, so no change was tried. The
/// function blocks, so it is meant for command-line tools.
[[nodiscard]] result<std::size_t> reapply(std::span<const catalog::change> changes,
                                          const config::property_map& properties,
                                          const std::function<void(std::size_t, const result<std::string>&)>& report);

}  // namespace muster::ice
