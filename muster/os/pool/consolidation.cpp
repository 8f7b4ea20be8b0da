#include "muster/os/pool/consolidation.hpp"

#include <algorithm>

namespace muster::os {

std::optional<std::size_t> consolidation::handle_sample(std::size_t worker, const sample& latest) noexcept {
  constexpr duration::rep alone_ratio = 32;  // a worker is alone if it makes this many steps for each one of the others
  history& known = histories_[worker];
  const duration elapsed = latest.time - known.last.time;
  const auto own = static_cast<duration::rep>(latest.own_steps - known.last.own_steps);
  const auto all = static_cast<duration::rep>(latest.all_steps - known.last.all_steps);
  if (elapsed <= duration{0} || own <= 0) return std::nullopt;  // from a thread that has lost the worker meanwhile
  const bool is_alone = own > (all - own) * alone_ratio;
  const double rate = static_cast<double>(all) / static_cast<double>(elapsed.count());
  // Of two intervals the better one counts, because the other may suffer from an interrupt or a preempted thread.
  const double better_rate = std::max(rate, known.rate);
  const bool was_alone = known.was_alone;
  known = {latest, rate, is_alone, !is_alone && rate < rate_alone_ ? known.slower_in_a_row + 1 : 0};

  // Do not keep slow handlers on one worker, just because fast ones have preceded them.
  if (better_rate * static_cast<double>(step_time_max.count()) < 1) end_ = std::min(end_, latest.time);
  if (is_alone && was_alone && latest.time < end_) rate_alone_ = better_rate;
  if (is_alone || own * step_time_max <= elapsed) return std::nullopt;
  if (latest.time < end_) return worker != target_ ? std::optional{target_} : std::nullopt;

  const bool is_slower = known.slower_in_a_row >= slower_samples_max;
  if (is_slower || (!was_alone && latest.time >= next_probe_)) {
    const duration doubled = latest.time - hold_time_min < end_ ? 2 * hold_time_ : duration{0};
    hold_time_ = is_slower ? std::clamp(doubled, hold_time_min, hold_time_max) : probe_time;
    end_ = latest.time + hold_time_;
    next_probe_ = end_ + probe_interval * all / own;
    rate_alone_ = 0;
    target_ = worker;
    for (history& each : histories_) each.slower_in_a_row = 0;
  }
  return std::nullopt;
}

}  // namespace muster::os
