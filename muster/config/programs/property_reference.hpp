#pragma once

#include <string>

namespace muster::config {

/// The reference of a registry's properties as Markdown. `--list-properties` prints it, and docs/properties.md contains
/// it.
[[nodiscard]] std::string property_reference();

/// The reference of a node's properties. docs/node-properties.md contains it.
[[nodiscard]] std::string node_property_reference();

}  // namespace muster::config
