#pragma once

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/os/entropy.hpp"

/// Code shared by the background threads of registrations and watches.
namespace muster::client {

/// The timeout for a request to the agent, other than a blocking query.
inline constexpr duration answer_timeout = std::chrono::seconds{3};

/// Caps a timeout, so that adding it to the current time cannot overflow.
[[nodiscard]] inline duration bounded(duration timeout) { return std::min<duration>(timeout, std::chrono::years{10}); }

/// Remembers which process created an object, to detect a `fork`. A forked child must not wait for the object's
/// threads, because they exist only in the parent.
class owning_process {
 public:
  [[nodiscard]] bool is_this() const noexcept { return id_ == ::getpid(); }

  /// Makes an object that owns a thread. A forked child leaks the object instead of destroying it.
  template <typename T, typename... Args>
  [[nodiscard]] static std::shared_ptr<T> make_shared(Args&&... args) {
    return {new T{std::forward<Args>(args)...}, [owner = owning_process{}](T* object) {
              if (owner.is_this()) delete object;
            }};
  }

 private:
  pid_t id_{::getpid()};
};

/// Exponential backoff for consecutive failures. `is_lasting` is true only from the second failure on, because one
/// failure is normal when the agent reloads and closes its connections.
class retry_backoff {
 public:
  /// Returns the delay before the next attempt. It doubles from 50 ms to 2 s. Jitter shortens it by up to half, so that
  /// the programs of a machine do not all retry at once.
  [[nodiscard]] duration count_failure() {
    constexpr duration first = std::chrono::milliseconds{50};
    constexpr duration last = std::chrono::seconds{2};
    const auto longest = std::min(last, first * (1 << failures_));
    failures_ = std::min(failures_ + 1, 8);
    return longest -
           duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(longest.count() / 2)))};
  }
  void count_success() noexcept { failures_ = 0; }
  [[nodiscard]] bool is_lasting() const noexcept { return failures_ > 1; }

 private:
  prng random_{os::entropy_seed()};
  int failures_{0};
};

}  // namespace muster::client
