#pragma once

#include <cstdint>

#include "muster/base/codec.hpp"
#include "muster/base/instant.hpp"

namespace muster::grid::catalog {

/// How a rollout replaces an application's servers. The strategy belongs to the application, not to one of its
/// versions.
struct update_strategy {
  bool starts_first{false};                 ///< new copies start before the old ones stop, unless their port is fixed
  duration delay{std::chrono::seconds{1}};  ///< the time between removing a server from discovery and stopping it
  duration stable_time{};                   ///< how long each new server must stay healthy

  friend bool operator==(const update_strategy&, const update_strategy&) = default;
};

inline void write_strategy(byte_writer& out, const update_strategy& strategy) {
  out.u8(strategy.starts_first ? 1 : 0);
  out.u64(static_cast<std::uint64_t>(strategy.delay.count()));
  out.u64(static_cast<std::uint64_t>(strategy.stable_time.count()));
}

[[nodiscard]] inline update_strategy read_strategy(byte_reader& in) {
  const auto read_time = [&] { return duration{static_cast<duration::rep>(in.u64())}; };
  return {in.u8() != 0, read_time(), read_time()};
}

}  // namespace muster::grid::catalog
