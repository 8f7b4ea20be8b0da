#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "muster/actor/spawn_options.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster {

/// The options of a `cluster::singleton` or of `entities` on one node. Counts and times must be above zero.
struct placement_options {
  /// After its start, this node runs neither the singleton nor an entity until it has seen this many members, including
  /// itself. The default is 1. A new process cannot know whether it is partitioned from a running cluster. A higher
  /// value keeps such a process from starting duplicates of that cluster's actors. With the cluster option
  /// `keep_majority` there is a second condition, which applies at all times: the number of reachable members must
  /// exceed half the number of seeds (the addresses that a node contacts to join).
  std::optional<std::size_t> members_min{};

  /// The maximum number of messages that wait on this node for their actor to move or start. The messages for one
  /// entity may use at most half of this limit. Some messages wait even beyond this limit and `waiting_bytes_max`, such
  /// as nested asks, guests' messages, and those that an actor left unhandled in a handoff.
  std::size_t waiting_max{10'000};
  /// The limit on the total encoded size of the waiting messages.
  std::size_t waiting_bytes_max{std::size_t{16} * 1024 * 1024};
  /// A message that has waited this long becomes a dead letter, unless its actor is still leaving a node. A guest's
  /// message also keeps waiting on its proxy while another node owns its key.
  duration waiting_timeout{std::chrono::seconds{30}};
  /// How long a handoff waits for each coroutine, and any stop for the handler of the `stop_notice`. If no other host
  /// takes over, it is also how long the actors of a leaving node may handle their queued messages.
  duration handover_timeout{std::chrono::seconds{5}};

  /// An entity stops after this time without a message, or up to 25% later. Singletons have no idle timeout.
  duration idle_timeout{std::chrono::minutes{2}};
  /// The maximum number of entities on this node. Messages that would start more are refused.
  std::size_t entities_max{1'000'000};

  /// The mailbox, supervision, thread and load shedding options of each actor. `actors.name` is ignored.
  spawn_options actors{};

  /// If true on any host, each side of a partition runs its own instance of the singleton or of an entity. By default,
  /// only the side with a majority of the hosts runs one. With the cluster option `keep_majority` or with an arbiter,
  /// this option has no effect.
  bool allows_split_brain{false};
};

namespace placement {

/// Fails with `invalid_argument` if a count or time is not above zero. The error names the option.
[[nodiscard]] result<void> validate(const placement_options& options);

}  // namespace placement
}  // namespace muster
