#pragma once

#include "muster/muster.hpp"

namespace primes {

/// Asks a worker for the number of primes from `first` up to, but not including, `end`.
struct count_range {
  static constexpr std::string_view message_name = "primes.count_range";
  using reply = std::int64_t;
  std::int64_t first{0};
  std::int64_t end{0};
};

inline const muster::cluster_key<count_range> workers{"primes.workers"};

/// Asks the gateway's splitter for the number of primes below `end`. It stays in one process, so it needs no name.
struct count_below {
  using reply = std::int64_t;
  std::int64_t end{0};
};

}  // namespace primes
