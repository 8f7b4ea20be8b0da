#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>

#include "muster/actor/supervision.hpp"
#include "muster/base/error.hpp"

namespace muster {

/// Limits the messages queued for an actor. When the mailbox is full, `try_tell` fails with `limit_exceeded` and `tell`
/// makes a dead letter. Stop requests, `terminated`, timers and answers to the actor's asks do not count towards the
/// limit and are never refused.
struct mailbox_options {
  /// Both values behave the same. They exist for source compatibility.
  enum class overflow : std::uint8_t { drop_newest, refuse };

  std::size_t capacity{0};  ///< 0: no bound
  overflow when_full{overflow::drop_newest};
};

/// The threads that run an actor.
enum class actor_threads : std::uint8_t {
  shared,    ///< the common pool, for actors that do not block
  blocking,  ///< a separate pool, for actors that often wait for a database, a file or another process
  own,       ///< one dedicated thread for the actor's lifetime, for code that depends on its thread
};

struct spawn_options {
  /// The last part of the path, unique among the running actors with the same parent. If it is empty, a name is
  /// generated. With `spawn_system` it may have several parts: "cluster/receptionist".
  std::string name{};
  mailbox_options mailbox{};
  supervision on_failure{};
  /// The most messages that the actor handles in one *turn*, that is, before it gives up its thread. 0 uses the
  /// system's setting.
  std::size_t batch_max{0};
  /// Promises that the actor's turns are short and never block. The receiver of the first message that the actor sends
  /// in a turn may then run next on the same thread, so a chain of brief actors wakes no other thread. If a brief actor
  /// was made by `spawn_system` and is idle, it may even handle a message on the sender's thread, inside `tell`. For
  /// that, the message's type must declare `static constexpr bool may_run_inline = true;`.
  bool is_brief{false};
  /// The threads that run the actor. An executor without threads (see test_system.hpp) ignores this option.
  actor_threads threads{actor_threads::shared};
};

/// Thrown by `spawn` and by the constructor of `actor_system`. `try_spawn` returns the same error as a result.
class refused : public std::runtime_error {
 public:
  explicit refused(error cause) : std::runtime_error{cause.message}, cause_{std::move(cause)} {}
  [[nodiscard]] const error& cause() const noexcept { return cause_; }

 private:
  error cause_;
};

}  // namespace muster
