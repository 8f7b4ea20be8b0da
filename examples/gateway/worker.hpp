#pragma once

#include "messages.hpp"

namespace primes {

/// Stands for any slow call. Returns nothing if it is cancelled.
inline std::optional<std::int64_t> count_primes(count_range range, const std::stop_token& stop) {
  std::int64_t count = 0;
  for (std::int64_t number = std::max<std::int64_t>(range.first, 2); number < range.end; ++number) {
    if (stop.stop_requested()) return std::nullopt;
    std::int64_t divisor = 2;
    while (divisor <= number / divisor && number % divisor != 0) ++divisor;
    if (divisor > number / divisor) ++count;
  }
  return count;
}

class worker : public muster::actor_of<count_range> {
 public:
  muster::awaitable<std::int64_t> receive(context& self, count_range range) {
    const std::optional<std::int64_t> found = *co_await self.run_blocking(count_primes, range, self.get_stop_token());
    if (!found) co_return muster::fail(muster::errc::timed_out, "the count was cancelled");
    co_return *found;
  }
};

/// Starts a worker, and adds it to the pool.
inline void offer_worker(const muster::service_host& host) {
  using namespace std::chrono_literals;
  const muster::supervision restarts{
      .on_failure = muster::supervision::action::restart, .backoff = 100ms, .backoff_max = 30s};
  host.offer(workers, host.spawn<worker>({.on_failure = restarts, .coroutines_max = 4}));
}

}  // namespace primes
