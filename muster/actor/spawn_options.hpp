#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/actor/supervision.hpp"
#include "muster/base/refused.hpp"

namespace muster {

/// Limits the messages queued for an actor. When the mailbox is full, `try_tell` fails with `limit_exceeded` and `tell`
/// turns the message into a dead letter. Stop requests, `terminated` notices, timer messages and replies to the actor's
/// `ask` calls do not count towards the limit and are never refused. Nor are the updates of a subscription refused.
struct mailbox_options {
  std::size_t capacity{0};  ///< 0: no bound
};

/// The threads that run an actor.
enum class actor_threads : std::uint8_t {
  shared,    ///< the common pool, for actors that do not block
  blocking,  ///< a separate pool, for actors that often wait for a database, a file or another process
  own,       ///< one dedicated thread for the actor's lifetime, for code that must always run on the same thread
};

/// Load shedding: which late requests an actor rejects. It applies only to requests that declare a `reply` type. See
/// docs/reference/actor-guarantees.md.
enum class shedding : std::uint8_t {
  early,    ///< rejects expired requests and, under overload, those that would probably expire
  expired,  ///< rejects only expired requests
  never,    ///< handles every request, even if the caller has timed out
};

struct spawn_options {
  /// The last part of the actor's path: "api" in "/user/api". It must be unique among the running actors with the same
  /// parent. If it is empty, a name is generated. Only `spawn_system` allows slashes, as in "cluster/receptionist".
  std::string name{};
  mailbox_options mailbox{};
  supervision on_failure{.is_unchosen = true};
  /// The most messages that the actor handles in one *turn*, that is, before it gives up its thread. With 0,
  /// `actor_system_options::batch_max` applies.
  std::size_t batch_max{0};
  /// Promises that the actor's turns are short and never block. If such a *brief* actor sends messages during a turn,
  /// the first receiver may run next on the same thread. So a chain of brief actors wakes no other thread.
  /// A brief actor from `spawn_system` may even handle a message on the sender's thread, inside `tell`. For that, the
  /// actor must be idle, and the message's type must declare `static constexpr bool may_run_inline = true;`.
  bool is_brief{false};
  /// The threads that run the actor. An executor without threads (see test_system.hpp) ignores this option.
  actor_threads threads{actor_threads::shared};
  /// The actor takes its next message only while fewer than this many of its coroutines wait. With the default, it
  /// finishes one request before it begins the next. A higher value lets requests *interleave*.
  std::uint32_t coroutines_max{1};
  shedding sheds{shedding::early};
};

}  // namespace muster
