#pragma once

#include <algorithm>
#include <chrono>
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::grid::services {

/// Decides when a check's new output may be stored while its status stays the same. Each write wakes the watchers of
/// the service, and many outputs differ in each run. So the pause between writes grows while the output keeps changing.
class output_backoff {
 public:
  output_backoff() = default;
  /// Begins when a check gets this status. The cause of a failure is more urgent than the output of a passing check.
  output_backoff(catalog::health status, instant now)
      : pause_min_{status == catalog::health::passing ? std::chrono::seconds{60} : std::chrono::seconds{2}},
        due_at_{now + pause_min_} {}

  [[nodiscard]] instant due_at() const noexcept { return due_at_; }
  void handle_write(instant now) {
    const duration pause_max = 30 * pause_min_;
    const bool was_steady = now - due_at_ > pause_max;
    pause_ = was_steady ? pause_min_ : std::min(4 * pause_, pause_max);
    due_at_ = now + pause_;
  }

 private:
  duration pause_min_{};
  duration pause_{pause_min_};
  instant due_at_{};
};

}  // namespace muster::grid::services
