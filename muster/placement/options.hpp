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
  /// After its start, this node runs no actor until it has met so many members, itself included. A new process cannot
  /// know that it is cut off from a running cluster. With `keep_majority` it also needs more than half the number of
  /// its seeds, and at all times. The default is 1.
  std::optional<std::size_t> members_min{};

  /// The most messages that wait on this node for their actor to move or start. One entity gets half at most.
  std::size_t waiting_max{10'000};
  std::size_t waiting_bytes_max{std::size_t{16} * 1024 * 1024};  ///< the same for their encoded size
  /// A message that has waited this long becomes a dead letter.
  duration waiting_timeout{std::chrono::seconds{30}};
  /// How long a leaving node waits for its actors to finish their messages.
  duration handover_timeout{std::chrono::seconds{5}};

  /// An entity stops after this time without a message, or up to a quarter later. Not for singletons.
  duration idle_timeout{std::chrono::minutes{2}};
  /// The most entities on this node. Messages that would start more are refused.
  std::size_t entities_max{1'000'000};

  /// Mailbox, supervision and threads of each actor. The name is ignored.
  spawn_options actors{};
};

namespace placement {

/// Fails with `invalid_argument`, naming the option.
[[nodiscard]] result<void> validate(const placement_options& options);

}  // namespace placement
}  // namespace muster
