#pragma once

/// Keys and values of the Ice context, with which `muster app` passes options that `IceGrid::Admin` has no parameters
/// for. IceGrid ignores them.
namespace muster::grid::ice::request_context {

/// Set when adding or syncing an application. The change then fails unless each connected node confirms that the
/// application's servers match the descriptor. The value says whether a server gets changed properties while it runs
/// (`live`) or is restarted, either with all others (`restart`) or as the only member of its group (`staggered`). A
/// master of 0.9.0 treats `staggered` as `restart`.
inline constexpr const char* update = "Muster.Update";
inline constexpr const char* live = "live";
inline constexpr const char* restart = "restart";
inline constexpr const char* staggered = "staggered";
/// Used together with `update`, to make the call wait for the application's servers. The value is the delay of a
/// rolling update, and is empty for other updates.
inline constexpr const char* wait = "Muster.Wait";
/// Used together with `update` if the update may roll. The value is an id by which the caller can find its rollout
/// after a failover.
inline constexpr const char* rollout = "Muster.Rollout";
/// Used together with `update`, to let a sync end a running rollout.
inline constexpr const char* force = "Muster.Force";

/// Makes `getAllNodeNames` return only the nodes that have been connected since the replica started, or that it still
/// expects.
inline constexpr const char* seen_nodes = "Muster.SeenNodes";

}  // namespace muster::grid::ice::request_context
