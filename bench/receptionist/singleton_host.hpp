#pragma once

#include <cstdint>
#include <string>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

struct name_request {
  static constexpr std::string_view message_name = "bench.name_request";
  actor_ref<std::string> reply_to;
};

/// Hosts a singleton that answers with the name of its node.
[[nodiscard]] actor_ref<name_request> host_singleton(muster_node& node);
/// Asks the singleton repeatedly, each time with a timeout of 2 ms, until it answers from the node named `host`.
/// Returns the time of that answer, in nanoseconds of the monotonic clock.
[[nodiscard]] std::int64_t await_singleton(muster_node& node, const actor_ref<name_request>& singleton,
                                           const std::string& host);

}  // namespace muster::bench
