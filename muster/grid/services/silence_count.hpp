#pragma once

#include <chrono>
#include <cstddef>
#include <set>
#include <utility>
#include "muster/base/instant.hpp"

namespace muster::grid::services {

/// Detects that most checks of a set have stopped responding together. The fault is then probably in the network or the
/// master. The automatic removal of instances should then pause, because many programs never register again once they
/// are removed.
class silence_count {
 public:
  static constexpr std::size_t silent_min = 5;
  /// How long an unresponsive check counts as evidence of a mass outage. The limit ensures that removals resume, so
  /// that dead instances are eventually removed.
  static constexpr duration memory = std::chrono::minutes{30};

  /// Counts a check. `silent_since` is when it stopped responding, or `instant_never` if it responds.
  void add(instant silent_since) {
    if (silent_since == instant_never) {
      ++heard_;
    } else {
      silent_.insert(silent_since);
    }
  }
  void remove(instant silent_since) {
    if (silent_since == instant_never) --heard_;
    if (const auto found = silent_.find(silent_since); found != silent_.end()) silent_.erase(found);
  }

  void judge(instant now) {
    silent_.erase(silent_.begin(), silent_.lower_bound(now - memory));
    const bool was_widespread = std::exchange(is_widespread_, silent_.size() >= silent_min && silent_.size() > heard_);
    if (was_widespread || is_widespread_) restart(now);
  }
  void restart(instant now) noexcept { calm_since_ = now; }

  [[nodiscard]] bool is_widespread() const noexcept { return is_widespread_; }
  /// When the last mass outage of checks ended, or `restart` was last called. Only the time since then counts towards
  /// the removal of a critical instance, but that postpones the start of the count by at most `memory`.
  [[nodiscard]] instant calm_since() const noexcept { return calm_since_; }

 private:
  std::size_t heard_{0};
  std::multiset<instant> silent_;
  bool is_widespread_{false};
  instant calm_since_{};
};

}  // namespace muster::grid::services
