#include "muster/placement/setup.hpp"

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::placement {

void region_setup::record_refusal(request_outcome reason) const {
  kernel->instruments().handle_refusal(metrics, path, reason);
}

}  // namespace muster::placement
