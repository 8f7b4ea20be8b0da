#pragma once

namespace muster::ice {

/// A second name for the `Registry` object. `icegridadmin` logs in on its locator's connection if `getLocalRegistry`
/// returns the identity that it wants. That would fail at a node's local locator, which has no sessions. So the local
/// locator adds this key to the context of `getLocalRegistry`, and gets the registry under this name instead.
inline constexpr const char* registry_alias = "LocalRegistry";

}  // namespace muster::ice
