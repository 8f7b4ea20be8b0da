#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/base/service_instance.hpp"

namespace muster::config {

/// Returns a service's last known instances, or nothing before the agent's first answer. It never blocks.
using instance_list = std::function<std::optional<std::vector<service_instance>>()>;
/// Watches a service through the agent, until the returned function is destroyed.
using service_follower = result<instance_list> (*)(const std::string& service, std::shared_ptr<event_log> log);

}  // namespace muster::config

/// Returns the function that watches a service through the agent. The indirection keeps the calling library from
/// depending on libcurl and Boost.JSON. The symbol is weak: its address is null unless the program links
/// muster::client, whose link options ask for it by this unmangled name.
extern "C" [[gnu::weak]] muster::config::service_follower muster_service_follower();
