#pragma once

// Muster's side of the comparisons with other actor libraries within one process.

#include <cstdint>
#include <string_view>

#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Whether the actors that answer or receive are registered under a key, and therefore have metrics.
enum class service_actors : std::uint8_t { registered, plain };

/// muster_peer.hpp lists the cases.
[[nodiscard]] std::int64_t run_local_case(muster_node& node, std::string_view name, std::uint64_t count,
                                          service_actors kind);

}  // namespace muster::bench
