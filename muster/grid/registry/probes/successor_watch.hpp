#pragma once

#include <atomic>
#include <memory>
#include "muster/base/arbiter.hpp"
#include "muster/grid/registry/service.hpp"
#include "muster/os/strand.hpp"

namespace muster::probes {

/// A master whose strand hangs in a commit cannot learn that it is replaced, and would keep drawing clients to itself.
/// So this thread asks the arbiter for it, and calls `service::show_successor`.
class successor_watch {
 public:
  /// `replica` must outlive `arbiter`.
  successor_watch(registry::service& replica, arbiter::port& arbiter, duration interval);

 private:
  void look();

  registry::service& replica_;
  arbiter::port& arbiter_;
  const duration interval_;
  const std::shared_ptr<std::atomic<bool>> is_ping_pending_{std::make_shared<std::atomic<bool>>()};
  os::strand strand_{{.name = "successor"}};
};

}  // namespace muster::probes
