#pragma once

#include <array>
#include <memory>

#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// One element for each kind of observer: registry, node, application, adapter and object.
template <typename T>
using by_topic = std::array<T, deployment::observation::topic_count>;

/// Wraps each observer passed to `AdminSession::setObservers` in an `observer_link`, through which the registry
/// notifies it. This replica's locator resolves indirect proxies.
[[nodiscard]] registry::observer_registry::links link_observers(
    const session_host& host, const by_topic<std::shared_ptr<Ice::ObjectPrx>>& observers);

/// Wraps each observer passed to `setObserversByIdentity`. The observers are called over the connection `current.con`.
[[nodiscard]] registry::observer_registry::links link_observers(const session_host& host,
                                                                const by_topic<Ice::Identity>& observers,
                                                                const Ice::Current& current);

}  // namespace muster::grid::ice
