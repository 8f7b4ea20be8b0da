#pragma once

#include <array>
#include <memory>

#include "muster/ice/admin/session_host.hpp"

namespace muster::ice {

template <typename T>
using by_topic = std::array<T, observation::topic_count>;

/// Makes links for calling the observers that were passed to `setObservers`. This replica's locator resolves indirect
/// proxies.
[[nodiscard]] registry::observer_registry::links link_observers(
    const session_host& host, const by_topic<std::shared_ptr<Ice::ObjectPrx>>& observers);

/// Makes links for calling the observers that were passed to `setObserversByIdentity`. The links use the connection of
/// that request.
[[nodiscard]] registry::observer_registry::links link_observers(const session_host& host,
                                                                const by_topic<Ice::Identity>& observers,
                                                                const Ice::Current& current);

}  // namespace muster::ice
