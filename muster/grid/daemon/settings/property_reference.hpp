#pragma once

#include <string>

namespace muster::grid::daemon {

/// Returns the text of docs/reference/properties.md, which describes the registry's properties.
/// `--list-properties` prints it.
[[nodiscard]] std::string property_reference();

/// Returns the text of docs/reference/node-properties.md, which describes a node's properties.
[[nodiscard]] std::string node_property_reference();

}  // namespace muster::grid::daemon
