#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <set>
#include <span>

namespace muster::os {

/// Finds the process that listens on one of these TCP ports. If several `candidates` share the socket, returns the
/// first.
[[nodiscard]] std::optional<pid_t> find_listening_process(std::span<const pid_t> candidates,
                                                          const std::set<std::uint16_t>& ports);

}  // namespace muster::os
