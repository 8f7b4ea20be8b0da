#pragma once

#include <cstdint>

namespace muster::bench {

/// The upper limit for locate requests: an Ice servant that answers every request with the same proxy, using the thread
/// pool settings of muster's client endpoint. Serves `Bench/Locator` on the port until it is killed.
[[nodiscard]] int serve_constant(std::uint16_t port);

}  // namespace muster::bench
