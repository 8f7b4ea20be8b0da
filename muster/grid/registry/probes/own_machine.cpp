#include "muster/grid/registry/probes/own_machine.hpp"

#include <chrono>
#include <mutex>
#include <utility>
#include "muster/os/clock.hpp"
#include "muster/os/host_addresses.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::probes {

std::shared_ptr<const services::machine> own_machine() {
  static std::mutex mutex;
  static std::shared_ptr<const services::machine> cache;
  static instant expires_at{};
  const std::lock_guard lock{mutex};
  if (const auto now = os::now(); !cache || now >= expires_at) {
    expires_at = now + std::chrono::seconds{5};
    services::machine machine{os::host_name()};
    for (const auto& one : os::read_local_network().all) machine.addresses.push_back(one.covered.base);
    cache = std::make_shared<const services::machine>(std::move(machine));
  }
  return cache;
}

}  // namespace muster::probes
