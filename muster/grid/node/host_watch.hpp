#pragma once

#include <cstddef>

#include "muster/grid/node/protocol/condition.hpp"

namespace muster::grid::node {

/// Detects that a queue of file and process operations is stuck: some are pending, but none has finished for a long
/// time. The node must detect this from outside, because a thread that hangs in a file system cannot report it.
class host_watch {
 public:
  void note_actions(std::size_t count, instant now) noexcept {
    if (open_ == 0) last_progress_ = now;
    open_ += count;
  }
  void note_done(instant now) noexcept {
    open_ -= open_ != 0 ? 1 : 0;
    last_progress_ = now;
  }

  [[nodiscard]] instant stuck_at(duration timeout = protocol::disk_timeout) const noexcept {
    return open_ == 0 ? instant_never : last_progress_ + timeout;
  }

 private:
  std::size_t open_{0};
  instant last_progress_{};
};

}  // namespace muster::grid::node
