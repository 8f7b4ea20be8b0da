#pragma once

#include "muster/os/strand.hpp"

namespace muster::grid::daemon {

/// Keeps peers that have stopped reading from delaying this process's exit. Starting two seconds after its
/// construction, it shuts down each TCP connection of the process that has unacknowledged bytes.
class stalled_peers {
 public:
  stalled_peers();

 private:
  void break_connections();

  os::strand strand_{{.name = "stalled peers"}};
};

}  // namespace muster::grid::daemon
