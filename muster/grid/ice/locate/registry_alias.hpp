#pragma once

namespace muster::ice {

/// `icegridadmin` logs in on its locator's connection if `getLocalRegistry` returns the registry that it wants. A local
/// locator has no sessions. So it adds this key to that request's context, and gets the registry under this name.
inline constexpr const char* registry_alias = "LocalRegistry";

}  // namespace muster::ice
