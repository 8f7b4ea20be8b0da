#pragma once

#include <cstdint>

#include "muster/observation/notification.hpp"

/// The notifications that take an observer from one state to another. Records with equal contents cause no
/// notification, even if the states share no memory, as after a slave has installed a snapshot.
namespace muster::observation {

[[nodiscard]] notification_list changes_of(const replica_hosts& before, const replica_hosts& after);
[[nodiscard]] notification_list changes_of(const catalog::adapter_map& before, const catalog::adapter_map& after);

/// Objects that an application deploys are left out: observers find them in the application's descriptor.
[[nodiscard]] notification_list changes_of(const catalog::object_map& before, const catalog::object_map& after);

/// Advances `serial` by one for each notification.
[[nodiscard]] notification_list changes_of(const catalog::application_map& before,
                                           const catalog::application_map& after, std::int32_t& serial);

/// When a node connects or disconnects, there are no separate notifications for its servers.
[[nodiscard]] notification_list changes_of(const deployment::grid_state& before, const deployment::grid_state& after);

}  // namespace muster::observation
