#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/grid/locator/view.hpp"

namespace muster::grid::locator {

/// The operations of `IceGrid::Query`. Returned proxies point into the given `view`. As in Ice 3.7, the queries by type
/// leave out the objects of disabled servers. For `findObjectById`, the servant calls `resolver::find_object` instead,
/// and returns a null proxy if the object is unknown.

/// A random object of the type, each with the same probability; the null proxy if there is none.
[[nodiscard]] byte_view find_object_of_type(const view& current, std::string_view type, prng& random);

/// A random object of the type on the least loaded node. An object of a replica group has the load of the group's least
/// loaded member, and an object that belongs to no node has `assumed_load`. An object on an unreachable node is chosen
/// only if there is no other.
[[nodiscard]] byte_view find_object_of_type_on_least_loaded_node(const view& current, const type_and_sample& criteria,
                                                                 prng& random);

/// Like `find_object_of_type_on_least_loaded_node`, but chooses among `proxies`.
[[nodiscard]] byte_view pick_on_least_loaded_node(const view& current, std::span<const byte_view> proxies,
                                                  load_sample sample, prng& random);

/// `find_all_objects_of_type` sorts at most this many objects. More would block Ice's dispatch thread for too long.
inline constexpr std::size_t ordered_objects_max = 10'000;

/// All objects of a type. Unless they are too many to sort, they are in the same order as in the reply to
/// `Admin::getObjectInfosByType` (see `list_objects_of_type` in listing.hpp).
[[nodiscard]] std::vector<byte_view> find_all_objects_of_type(const view& current, std::string_view type);

/// If `proxy` has no adapter id, returns the proxy that is registered for its identity, even if `proxy` has endpoints.
/// Returns `proxy` unchanged if it is null, has an adapter id, or has an unknown identity. The result's `adapter_id`
/// may name a group.
[[nodiscard]] catalog::proxy_view with_adapter_id(const view& current, const catalog::proxy_view& proxy);

/// For the proxy of a replicated object: one indirect proxy for each member of its replica group, with the member's
/// adapter id. Empty for a proxy that is null, unknown or not replicated.
[[nodiscard]] std::vector<bytes> find_all_replicas(const view& current, const catalog::proxy_view& proxy);

}  // namespace muster::grid::locator
