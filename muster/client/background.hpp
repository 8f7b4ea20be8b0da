#pragma once

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <stop_token>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/refused.hpp"
#include "muster/base/result.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/thread_start.hpp"

/// What the threads of registrations and watches have in common.
namespace muster::client {

/// The time within which an agent answers a request that does not block.
inline constexpr duration answer_timeout = std::chrono::seconds{3};

/// Starts a thread that gets no signals. Throws `refused` if the process may have no more.
[[nodiscard]] inline std::jthread start_thread(std::string_view name, std::function<void(std::stop_token)> work) {
  const os::scoped_signal_block no_signals;
  try {
    std::jthread out{std::move(work)};
    os::set_name(out.native_handle(), name);
    return out;
  } catch (const std::system_error& failure) {
    throw refused{{errc::limit_exceeded, fmt::format("cannot start a thread: {}", failure.what())}};
  }
}

/// A longer wait would overflow the clock.
[[nodiscard]] inline duration bounded(duration patience) {
  return std::min<duration>(patience, std::chrono::years{10});
}

/// The child of a `fork` lacks its parent's threads, and would wait for them for ever.
class owning_process {
 public:
  [[nodiscard]] bool is_this() const noexcept { return id_ == ::getpid(); }

  /// Makes an object with a thread, which no child destroys.
  template <typename T, typename... Args>
  [[nodiscard]] static std::shared_ptr<T> make_shared(Args&&... args) {
    return {new T{std::forward<Args>(args)...}, [owner = owning_process{}](T* object) {
              if (owner.is_this()) delete object;
            }};
  }

 private:
  pid_t id_{::getpid()};
};

/// Counts failures in a row. The first is no news, because an agent that reloads closes its connections.
class retry_pace {
 public:
  /// Returns the pause before the next attempt. It doubles from 50 ms to 2 s, and a random part of up to a half is cut
  /// off, so that the programs of a machine do not all return at once.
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
