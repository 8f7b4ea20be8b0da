#pragma once

#include <cstddef>
#include <cstdint>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Registers an actor that takes numbered messages, and answers those that ask for it.
void register_echo_actor(muster_node& node);

struct burst_plan {
  std::size_t bursts{0};
  std::size_t messages_per_burst{0};  ///< only the last of them is answered
  std::size_t unanswered_max{0};      ///< how many bursts may be on their way
};

/// Lets an actor send bursts of messages to another node's echo actor. Returns the nanoseconds until the last answer.
/// Throws if a message is lost.
[[nodiscard]] std::int64_t time_bursts(muster_node& node, const burst_plan& plan);

}  // namespace muster::bench
