#pragma once

#include <cstdint>

#include "muster/base/codec.hpp"
#include "muster/base/instant.hpp"

namespace muster::catalog {

/// How an application wants its servers to be replaced. It belongs to the application, and not to one of its versions.
struct update_strategy {
  bool starts_first{false};                 ///< new copies start before the old ones stop, unless their port is fixed
  duration delay{std::chrono::seconds{1}};  ///< from a member's withdrawal to its stop
  duration stable_time{};                   ///< how long each new server must keep passing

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

}  // namespace muster::catalog
