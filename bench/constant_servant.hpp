#pragma once

#include <cstdint>

namespace muster::bench {

/// Runs an Ice servant that answers every request with the same proxy, using the thread pool settings of muster's
/// client endpoint. It does no lookup, so its rate is an upper limit for the registry's rate of locate requests. Serves
/// `Bench/Locator` on the port until the process is killed.
[[nodiscard]] int serve_constant(std::uint16_t port);

}  // namespace muster::bench
