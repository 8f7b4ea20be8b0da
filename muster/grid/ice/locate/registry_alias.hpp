#pragma once

namespace muster::grid::ice {

/// A second name for the `Registry` object, which keeps `icegridadmin` from logging in at a node.
///
/// If `getLocalRegistry` returns the identity that `icegridadmin` expects, the tool logs in on its connection to the
/// locator. That would fail at a node's local locator, which has no sessions. So the local locator adds this string as
/// a key to the context of `getLocalRegistry`, and the replica then returns the registry under this name.
inline constexpr const char* registry_alias = "LocalRegistry";

}  // namespace muster::grid::ice
