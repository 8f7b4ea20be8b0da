#pragma once

// Helpers for the tests of the pool and its threads.

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "muster/actor/actor_system.hpp"
#include "muster/os/actor_pool.hpp"

namespace muster::os {

/// Long enough that it never expires in a passing test, even on a busy machine.
inline constexpr auto test_timeout = std::chrono::seconds{30};

inline std::shared_ptr<actor_pool> pool_of(const actor_pool::options& options) {
  return actor_pool::make(options).value();
}
inline std::shared_ptr<actor_pool> pool_of(std::size_t threads) {
  return pool_of(actor_pool::options{.threads = threads});
}

/// A runnable whose turn (one call of `run`) calls `body`. `is_brief` promises the pool that `body` is short and does
/// not block.
struct function_turn final : runnable {
  function_turn(bool is_brief, std::function<void()> body)
      : runnable{is_brief ? turn_kind::brief : turn_kind::plain}, body_{std::move(body)} {}
  void run() noexcept override { body_(); }

 private:
  const std::function<void()> body_;
};

struct request {
  int number{0};
  actor_ref<int> reply_to;
};

}  // namespace muster::os
