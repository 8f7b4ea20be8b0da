#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "bench/receptionist/countdown.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/muster_node.hpp"

namespace muster::bench {

/// Asks its target a number of times, one request at a time. A `Request` consists of a number and the ref for the
/// answer.
template <typename Request>
class repeated_asker final : public actor<work> {
 public:
  repeated_asker(actor_ref<Request> target, std::size_t count, countdown done)
      : target_{std::move(target)}, remaining_{count}, done_{std::move(done)} {}

  void on_start(context& self) override { ask_next(self); }
  void receive(context&, work) override {}

 private:
  void ask_next(context& self) {
    if (remaining_ == 0) {
      done_.count();
      return self.stop();
    }
    const auto make_request = [&](const actor_ref<work>& reply_to) { return Request{remaining_--, reply_to}; };
    self.ask<work>(target_, make_request, std::chrono::seconds{30}, [this, &self](const result<work>& answer) {
      if (answer) ask_next(self);
    });
  }

  actor_ref<Request> target_;
  std::uint64_t remaining_;
  countdown done_;
};

/// Returns the nanoseconds that an actor needs for `count` asks.
template <typename Request>
[[nodiscard]] std::int64_t time_asks(actor_system& system, const actor_ref<Request>& target, std::size_t count) {
  const countdown done;
  const auto start_ns = now_ns();
  (void)system.spawn<repeated_asker<Request>>("", target, count, done);
  done.wait();
  return now_ns() - start_ns;
}

}  // namespace muster::bench
