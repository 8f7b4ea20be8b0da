#include "muster/actor/kernel/path_observation.hpp"

#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"

namespace muster::actor_kernel {

path_observation::path_observation(std::shared_ptr<kernel_state> kernel, std::string path,
                                   std::function<void()> on_change)
    : kernel_{std::move(kernel)}, path_{std::move(path)}, number_{kernel_->next_unique_number()} {
  kernel_->actor_table_.add_observer({path_, number_}, std::move(on_change));
}

path_observation::~path_observation() { kernel_->actor_table_.remove_observer({path_, number_}); }

}  // namespace muster::actor_kernel
