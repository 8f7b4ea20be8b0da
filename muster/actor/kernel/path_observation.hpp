#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace muster::actor_kernel {

class kernel_state;

/// While this object exists, it calls `on_change` each time an actor starts or stops at the local `path`. The call runs
/// on the thread that starts or stops the actor, and may still happen shortly after this object is destroyed. So
/// `on_change` should not touch its owner's state, but only send a message to an actor.
class path_observation {
 public:
  path_observation(std::shared_ptr<kernel_state> kernel, std::string path, std::function<void()> on_change);
  path_observation(const path_observation&) = delete;
  path_observation& operator=(const path_observation&) = delete;
  ~path_observation();

 private:
  const std::shared_ptr<kernel_state> kernel_;
  const std::string path_;
  const std::uint64_t number_;
};

}  // namespace muster::actor_kernel
