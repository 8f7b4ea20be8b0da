#pragma once

/// Keys and values of the Ice context, with which `muster app` passes options that `IceGrid::Admin` has no parameters
/// for. IceGrid and release 0.1.0 ignore them.
namespace muster::ice::request_context {

/// For adding or syncing an application: the change is reviewed (`registry::update_policy`). The value says what
/// happens to a server whose properties change.
inline constexpr const char* update = "Muster.Update";
inline constexpr const char* live = "live";
inline constexpr const char* restart = "restart";
/// With `update`: the change waits for its servers. The value is the delay of a rolling update, or else empty.
inline constexpr const char* wait = "Muster.Wait";
/// With `wait`, for a rolling update: the value is `update_policy::rollout_id`.
inline constexpr const char* rollout = "Muster.Rollout";
/// With `update`: the sync may end a running rollout. Release 0.2.0 ignores it, and always lets a sync do that.
inline constexpr const char* force = "Muster.Force";

/// For `getAllNodeNames`: only the nodes that the replica has seen.
inline constexpr const char* seen_nodes = "Muster.SeenNodes";

}  // namespace muster::ice::request_context
