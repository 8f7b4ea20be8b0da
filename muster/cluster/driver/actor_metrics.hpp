#pragma once

#include "muster/cluster/driver/metrics_text.hpp"

namespace muster::actor_kernel {
class kernel_state;
}

namespace muster::cluster {

/// Writes the metrics of an actor system's requests and threads, for `node::metrics`. Internal to this folder.
void write_actor_metrics(metrics_text& out, actor_kernel::kernel_state& kernel);

}  // namespace muster::cluster
