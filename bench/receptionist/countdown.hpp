#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <future>
#include <memory>
#include <stdexcept>

namespace muster::bench {

/// Lets one thread wait until other threads have counted a number of events. Copies share the count.
class countdown {
 public:
  explicit countdown(std::size_t events = 1) { state_->remaining = events; }

  void count() const {
    if (--state_->remaining == 0) state_->done.set_value();
  }
  /// Call it once. Throws if an event is still missing after 50 s.
  void wait() const {
    if (state_->done.get_future().wait_for(std::chrono::seconds{50}) != std::future_status::ready) {
      throw std::runtime_error{"a message was lost, or the actors took too long"};
    }
  }

 private:
  struct state {
    std::atomic<std::size_t> remaining;
    std::promise<void> done;
  };
  std::shared_ptr<state> state_{std::make_shared<state>()};
};

}  // namespace muster::bench
