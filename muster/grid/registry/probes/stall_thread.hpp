#pragma once

#include "muster/grid/registry/stall_watch.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::registry::probes {

/// Runs a `registry::stall_watch` on its own thread. That thread does no disk I/O, so a hanging disk cannot block it.
class stall_thread {
 public:
  stall_thread(replica_runtime& replica, arbiter::port* arbiter, duration interval)
      : watch_{replica, arbiter}, interval_{interval} {
    look();
  }

 private:
  void look() {
    watch_.look(strand_.now());
    strand_.at(strand_.now() + interval_, [this] { look(); });
  }

  stall_watch watch_;
  const duration interval_;
  os::strand strand_{{.name = "stall watch"}};
};

}  // namespace muster::grid::registry::probes
