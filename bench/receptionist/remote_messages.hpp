#pragma once

#include <cstddef>
#include <cstdint>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Registers the receivers for the functions below: an actor that takes numbered messages and answers those that ask
/// for it, an actor that returns payloads, and an actor that takes integers and does nothing.
void register_echo_actor(muster_node& node);

struct burst_plan {
  std::size_t bursts{0};
  std::size_t messages_per_burst{0};  ///< only the last of them is answered
  std::size_t unanswered_max{0};      ///< how many bursts may be on their way
};

/// Lets an actor send bursts of messages to another node's echo actor. Returns the nanoseconds until the last answer.
/// Throws if a message is lost.
[[nodiscard]] std::int64_t time_bursts(muster_node& node, const burst_plan& plan);

struct ask_totals {
  std::int64_t elapsed_ns{0};
  std::int64_t tcp_segments{0};
};
/// Lets an actor ask another node's echo actor `count` times, one request at a time.
[[nodiscard]] ask_totals time_remote_asks(muster_node& node, std::size_t count);

/// Lets an actor ask another node `count` times, one request at a time. Each request and each reply carries
/// `payload_bytes`. Returns the nanoseconds until the last reply. Throws if an ask fails or a reply has the wrong size.
[[nodiscard]] std::int64_t time_payload_asks(muster_node& node, std::size_t count, std::size_t payload_bytes);

/// Sends the integers from 1 to `count` to another node. Returns the bytes that have crossed this node's connections
/// meanwhile, in both directions.
[[nodiscard]] std::int64_t count_bytes_of_integers(muster_node& node, std::size_t count);

}  // namespace muster::bench
