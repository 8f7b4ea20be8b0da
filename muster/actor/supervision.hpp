#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "muster/base/instant.hpp"

namespace muster {

/// The reaction to an exception from an actor's constructor, `on_start`, `receive` or the callback of an `ask`. The
/// failure is always logged with the actor's path and type, the message type and the cause. The message that caused the
/// failure is dropped.
struct supervision {
  enum class action : std::uint8_t {
    stop,  ///< the actor stops, and its watchers are notified
    /// A new instance of the actor's class takes over the ref, the queued messages and the watchers. The old instance's
    /// timers, watches and pending `ask` calls are cancelled, and its children stop before the new instance starts.
    /// With `spares_coroutines`, they all last until the old instance's coroutines end, and the new instance starts at
    /// once.
    restart,
  };

  action on_failure{action::stop};
  /// The most restarts within `window`. One more failure stops the actor. By default, the limit is 10 without a
  /// `backoff`, and there is none with a `backoff`.
  std::optional<std::size_t> restarts_max{};
  duration window{std::chrono::minutes{1}};
  /// The delay before the new instance is created. Messages stay queued during this time. A backoff implies the
  /// action `restart`.
  duration backoff{0};
  bool is_unchosen{false};  ///< internal: true if the user left `spawn_options::on_failure` at its default
  /// Internal: if true, an instance that has thrown an exception is kept until its other coroutines have finished. It
  /// is set for services that are started with `offer`, unless the program has configured a stop or a backoff.
  bool spares_coroutines{false};
  /// If this is above 0, the backoff is exponential: it doubles with each restart, up to this limit. It returns to
  /// `backoff` once an instance has run for this long.
  duration backoff_max{0};

  [[nodiscard]] constexpr bool restarts() const noexcept {
    return on_failure == action::restart || backoff > duration{0};
  }
};

}  // namespace muster
