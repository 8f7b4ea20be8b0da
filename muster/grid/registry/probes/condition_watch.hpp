#pragma once

#include <filesystem>
#include <functional>
#include <future>
#include <vector>

#include "muster/grid/node/protocol/condition.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::registry::probes {

/// Checks a daemon's disks and certificate every few seconds. A disk may hang, so a separate thread writes to it, and
/// the watch measures how long that write has been pending.
class condition_watch {
 public:
  struct subjects {
    std::vector<std::filesystem::path> directories;  ///< the directories to watch; test writes go only to the first
    std::function<node::protocol::certificate_warning()> certificate_warning;
    std::function<node::protocol::disk_warning()>
        other_disk_warning{};                    ///< optional: a further source of disk warnings
    std::function<void()> on_sound_disk{[] {}};  ///< called after each probe that has found the disk working
  };

  /// Calls `on_change` once before it returns, and afterwards on the watch's thread.
  condition_watch(subjects watched, std::function<void(node::protocol::daemon_condition)> on_change);

 private:
  void begin_probe();
  void await_probe(instant deadline);
  void report(node::protocol::disk_warning disk);

  const subjects watched_;
  const std::function<void(node::protocol::daemon_condition)> on_change_;
  node::protocol::daemon_condition last_;
  std::future<node::protocol::disk_warning> probe_;
  os::strand strand_{{.name = "condition"}};
};

}  // namespace muster::grid::registry::probes
