#pragma once

#include <set>
#include <string>
#include <vector>

#include "muster/config/property_map.hpp"

namespace muster::grid::daemon {

/// Replaces the connection settings of Ice 3.8 with those of Ice 3.7; docs/guide/from-icegrid.md#settings-of-ice-38 has
/// the table. An explicit setting of 3.7 wins, with a warning. A property without a translation stays in `properties`,
/// and so does the `PublishedHost` of a registry's adapter, which needs the adapter's real ports. Returns the names of
/// the properties about which it has warned.
std::set<std::string> translate_ice_38(config::property_map& properties, std::vector<std::string>& warnings);

}  // namespace muster::grid::daemon
