#pragma once

#include "muster/os/strand.hpp"

namespace muster::os {

/// Bounds the time for which a process that ends waits for peers that read nothing. Once this object has lived for two
/// seconds, it breaks each TCP connection of the process that has unacknowledged bytes.
class stalled_peers {
 public:
  stalled_peers();

 private:
  void break_connections();

  strand strand_{{.name = "stalled peers"}};
};

}  // namespace muster::os
