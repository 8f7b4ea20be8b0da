#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "muster/grid/node/protocol/condition.hpp"
#include "muster/ice/base/tls_plugin.hpp"
#include "muster/os/strand.hpp"

namespace muster::probes {

/// Looks at a daemon's disks and certificate every few seconds. It has its own thread, because a disk may hang.
class condition_watch {
 public:
  struct subjects {
    std::vector<std::filesystem::path> directories;
    ice::own_certificate certificate;
    std::function<std::string()> other_disk_warning{};  ///< optional
  };

  /// Calls `on_change` before it returns, and then on its thread.
  condition_watch(subjects watched, std::function<void(node_protocol::daemon_condition)> on_change);

 private:
  void look();

  const subjects watched_;
  const std::function<void(node_protocol::daemon_condition)> on_change_;
  node_protocol::daemon_condition last_;
  os::strand strand_{{.name = "condition"}};
};

}  // namespace muster::probes
