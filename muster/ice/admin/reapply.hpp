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

/// Repeats changes at the master that a replica had to drop. It uses the interfaces of administrators and servers. The
/// properties give the default locator and, for the session, `IceGridAdmin.Username` and `IceGridAdmin.Password`.
///
/// The changes are made one by one, in order. One that no longer fits, such as an object that exists by now, fails
/// alone. `report` is called for each change with its index, and with its error or the content that it replaced or
/// removed, which is empty if there was none.
///
/// Returns how many changes were made. An error means that the master gave no session, so none was tried. Blocks, so it
/// is for programs that have nothing else to do meanwhile.
[[nodiscard]] result<std::size_t> reapply(std::span<const catalog::change> changes,
                                          const config::property_map& properties,
                                          const std::function<void(std::size_t, const result<std::string>&)>& report);

}  // namespace muster::ice
