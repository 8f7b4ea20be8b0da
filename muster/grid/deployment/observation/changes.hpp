#pragma once

#include <cstdint>

#include "muster/grid/deployment/observation/notification.hpp"

/// `changes_of` returns the notifications that tell an observer how `after` differs from `before`. Records are compared
/// by content. So when a slave installs a snapshot, which recreates all records, only real changes are reported.
namespace muster::grid::deployment::observation {

[[nodiscard]] notification_list changes_of(const replica_hosts& before, const replica_hosts& after);
[[nodiscard]] notification_list changes_of(const catalog::adapter_map& before, const catalog::adapter_map& after);

/// Reports changed well-known objects. Those that an application deploys are left out: observers find them in the
/// application's descriptor.
[[nodiscard]] notification_list changes_of(const catalog::object_map& before, const catalog::object_map& after);

/// Reports added, updated and removed applications. Advances `serial` by one for each notification.
[[nodiscard]] notification_list changes_of(const catalog::application_map& before,
                                           const catalog::application_map& after, std::int32_t& serial);

/// Reports changes of nodes and servers. When a node connects or disconnects, its servers are not reported separately.
[[nodiscard]] notification_list changes_of(const grid_state& before, const grid_state& after);

}  // namespace muster::grid::deployment::observation
