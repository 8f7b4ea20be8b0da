#include "muster/grid/registry/probes/own_machine.hpp"

#include <chrono>
#include <utility>
#include "muster/base/mutex.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::grid::registry::probes {

std::shared_ptr<const services::machine> own_machine() {
  static checked_mutex mutex;
  static std::shared_ptr<const services::machine> cache MUSTER_GUARDED_BY(mutex);
  static instant expires_at MUSTER_GUARDED_BY(mutex){};
  const mutex_guard lock{mutex};
  if (const auto now = os::now(); !cache || now >= expires_at) {
    expires_at = now + std::chrono::seconds{5};
    services::machine machine{os::host_name()};
    for (const auto& one : os::read_local_network().all) machine.addresses.push_back(one.covered.base);
    cache = std::make_shared<const services::machine>(std::move(machine));
  }
  return cache;
}

}  // namespace muster::grid::registry::probes
