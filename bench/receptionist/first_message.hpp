#pragma once

#include <cstdint>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Registers an actor that answers each message with the time of its arrival.
void register_clock_actor(muster_node& node);

struct message_times {
  std::int64_t first_ns{0};       ///< one way, for a message sent as soon as a listing shows the actor
  std::int64_t later_ns{0};       ///< one way, the median of later messages
  std::int64_t round_trip_ns{0};  ///< there and back, the median of later messages
};

/// Sends messages one at a time to another node's clock actor. Throws if a message is lost.
[[nodiscard]] message_times time_messages(muster_node& node);

}  // namespace muster::bench
