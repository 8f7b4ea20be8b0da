#include "muster/actor/executor.hpp"

#include "muster/actor/executor_figures.hpp"

namespace muster {

actor_kernel::executor_figures actor_executor::thread_figures() const { return {}; }

}  // namespace muster
