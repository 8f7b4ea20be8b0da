#include "muster/grid/ice/peers/attempt_schedule.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"

namespace muster::grid::ice {

attempt_schedule::attempt_schedule(std::size_t lookups, duration timeout, instant now) noexcept
    : pending_lookups_{lookups},
      next_start_{now},
      last_start_{now + std::min(stagger, timeout / 4)},
      fallback_at_{now + timeout / 2},
      deadline_{now + timeout} {}

void attempt_schedule::handle_lookup(std::span<const candidate> found, instant now) {
  MUSTER_INVARIANT(pending_lookups_ != 0, "each lookup ends once");
  --pending_lookups_;
  for (const auto& address : found) attempts_.push_back({address});
  if (count(progress::running) == 0) next_start_ = now;
}

void attempt_schedule::handle_failure(std::size_t number, instant now) {
  MUSTER_INVARIANT(attempts_.at(number).state == progress::running, "only a running attempt can fail");
  attempts_[number].state = progress::failed;
  next_start_ = now;
}

void attempt_schedule::handle_peer_down(instant now) noexcept {
  next_start_ = last_start_ = now;
  deadline_ = std::min(deadline_, now + down_grace);
}

std::optional<std::size_t> attempt_schedule::poll_attempt(instant now) {
  const auto waiting = startable(now);
  if (waiting.empty() || now < next_start_ || now >= deadline_) return std::nullopt;
  const auto best =
      std::ranges::min(waiting, {}, [this](std::size_t number) { return attempts_[number].address.rank; });
  attempts_[best].state = progress::running;
  next_start_ = now + (last_start_ - now) / std::max<std::ptrdiff_t>(std::ssize(waiting) - 1, 1);
  return best;
}

bool attempt_schedule::has_failed(instant now) const {
  return now >= deadline_ || (pending_lookups_ == 0 && count(progress::running) == 0 && startable(now).empty());
}

instant attempt_schedule::next_deadline(instant now) const {
  if (!startable(now).empty()) return std::min(next_start_, deadline_);
  return startable(fallback_at_).empty() ? deadline_ : std::min(fallback_at_, deadline_);
}

std::size_t attempt_schedule::count(progress state) const {
  return static_cast<std::size_t>(std::ranges::count(attempts_, state, &attempt::state));
}

std::vector<std::size_t> attempt_schedule::startable(instant now) const {
  std::vector<std::size_t> out;
  if (attempts_.size() - count(progress::queued) >= attempts_max) return out;
  const auto is_preferred = [](const attempt& one) {
    return !one.address.is_fallback && one.state != progress::failed;
  };
  const bool falls_back =
      now >= fallback_at_ || (pending_lookups_ == 0 && std::ranges::none_of(attempts_, is_preferred));
  for (std::size_t number = 0; number < attempts_.size(); ++number) {
    const auto& [address, state] = attempts_[number];
    if (state == progress::queued && (falls_back || !address.is_fallback)) out.push_back(number);
  }
  return out;
}

}  // namespace muster::grid::ice
