#pragma once

#include <cstdint>

namespace muster::bench {

/// Serves the Ice object `Bench/Locator` on `port` until the process is killed. The servant answers every request with
/// the same proxy. Like Muster's registry, it answers clients on one thread, but it looks nothing up. So its throughput
/// is an upper limit for the registry's throughput of locate requests.
[[nodiscard]] int serve_constant(std::uint16_t port);

}  // namespace muster::bench
