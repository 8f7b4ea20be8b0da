#include "muster/arbiter/retry_policy.hpp"

#include <algorithm>

namespace muster::arbiter {
namespace {

constexpr duration backoff_min = std::chrono::milliseconds{500};
// Upper limits for the delays and timeouts, so that a client recovers soon after an outage even if its lease is long.
constexpr duration backoff_max = std::chrono::seconds{5};
constexpr duration silence_limit_max = std::chrono::seconds{10};
constexpr duration login_timeout_max = std::chrono::seconds{40};

}  // namespace

void call_backoff::handle_answer(instant called_at) noexcept {
  delay_ = {};
  lease_end_ = called_at + lease_;
  next_call_at_ = {};
}

void call_backoff::handle_failure(duration retry_after, instant now) noexcept {
  const auto jitter = [this](duration span) {
    return duration{random_.below(static_cast<std::uint64_t>(span.count()) + 1)};
  };
  const duration backoff = delay_ - jitter(delay_ / 2);
  const duration requested = std::min(retry_after + jitter(retry_after / 4), lease_ * 2 / 3);
  next_call_at_ = now + std::max(backoff, requested);
  if (now < lease_end_) next_call_at_ = std::min(next_call_at_, lease_end_ - lease_ / 3);
  // Limit the backoff to a third of the lease. After an outage of the arbiter, a cluster node may have only half a
  // lease to show that it is alive before another node evicts it.
  delay_ = std::min({std::max(2 * delay_, backoff_min), lease_ / 3, backoff_max});
}

login_policy::login_policy(duration lease, duration timeout) noexcept
    : silence_limit_{std::max(std::min(lease, silence_limit_max), timeout)}, login_timeout_{silence_limit_} {}

bool login_policy::handle_no_answer(instant sent_at, instant now) noexcept {
  if (unanswered_since_) return now - *unanswered_since_ >= silence_limit_;
  unanswered_since_ = sent_at;
  return false;
}

void login_policy::handle_login_end(duration unanswered_for) noexcept {
  unanswered_since_.reset();
  login_timeout_ = std::max(silence_limit_, std::min(2 * unanswered_for, login_timeout_max));
}

}  // namespace muster::arbiter
