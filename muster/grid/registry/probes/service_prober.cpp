#include "muster/grid/registry/probes/service_prober.hpp"

#include <utility>
#include "muster/grid/registry/probes/own_machine.hpp"

namespace muster::grid::registry::probes {

std::shared_ptr<const services::machine> service_prober::own_machine() { return probes::own_machine(); }

void service_prober::run(const services::probe& wanted, std::function<void(services::probe_outcome)> done) {
  address_guard guard;
  if (!wanted.is_of_adapter) {
    guard = [this, origin = wanted.check.origin, own = own_machine()](const config::ip_address& address,
                                                                      std::uint16_t) {
      return services::may_call(address, origin, *own, settings_);
    };
  }
  runner_.run(wanted, std::move(guard), std::move(done));
}

}  // namespace muster::grid::registry::probes
