#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "muster/grid/node/context.hpp"
#include "muster/grid/node/host.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::grid::node {

/// Queues drain and resume commands until they are stored. If the disk hangs, both a drain and its resume can be
/// queued, and the drain must not stop servers when the disk recovers. So a command takes effect only if no queued
/// command reverses it.
class drain_queue {
 public:
  void add(std::uint64_t ticket, const protocol::drain_node& command, const caller& requester) {
    waiting_[ticket] = {command, requester};
  }

  /// Handles the result of writing a queued command to disk, and returns who sent that command. Returns nullopt if
  /// `done` is for another action.
  [[nodiscard]] std::optional<caller> finish(const action_done& done) {
    const auto found = waiting_.extract(done.ticket);
    if (!found) return std::nullopt;
    if (!done.failure) stored_ = found.mapped().first;
    return found.mapped().second;
  }

  /// Returns the stored command that should take effect now, if any. Each command is returned only once.
  [[nodiscard]] std::optional<protocol::drain_node> take_effective() {
    if (!stored_) return std::nullopt;
    const auto reverses = [is_drained = stored_->is_drained](const auto& later) {
      return later.second.first.is_drained != is_drained;
    };
    if (std::ranges::any_of(waiting_, reverses)) return std::nullopt;
    return std::exchange(stored_, std::nullopt);
  }

 private:
  /// The commands that are not on disk yet, by the id (ticket) of their write.
  std::map<std::uint64_t, std::pair<protocol::drain_node, caller>> waiting_;
  std::optional<protocol::drain_node> stored_;
};

}  // namespace muster::grid::node
