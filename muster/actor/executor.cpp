#include "muster/actor/executor.hpp"

#include "muster/actor/executor_metrics.hpp"

namespace muster {

actor_kernel::executor_metrics actor_executor::thread_metrics() const { return {}; }

}  // namespace muster
