#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/grid/registry/admin_result.hpp"
#include "muster/grid/registry/requester.hpp"
#include "muster/grid/registry/update_policy.hpp"

namespace muster::registry {

class administration;
class rollout_keeper;

enum class rollout_goal : std::uint8_t { complete, complete_without_down_nodes, undo };

/// The part of an `administration` that takes requests about rollouts, on any thread, and passes them to the
/// `rollout_keeper` on the strand. A `policy` has a `rolling_delay`, and an answer comes when the rollout has ended.
class rollout_requests {
 public:
  using done = admin_answer<void>;

  explicit rollout_requests(administration& owner);
  rollout_requests(const rollout_requests&) = delete;
  rollout_requests& operator=(const rollout_requests&) = delete;
  ~rollout_requests();

  void update(const requester& caller, const std::shared_ptr<const IceGrid::ApplicationDescriptor>& target,
              const update_policy& policy, done answer);
  /// Restarts the enabled ones of these servers.
  void restart(const requester& caller, std::vector<std::string> servers, const update_policy& policy, done answer);
  /// Drives an interrupted rollout on, or joins one that is running.
  void resume(const requester& caller, const std::string& name, rollout_goal goal, done answer);
  /// From now on, this replica goes on with the running rollouts whenever it becomes the master.
  void take_over();
  /// Leaves them to the next master. Call it before this process stops any server, which would make them fail.
  void leave();

  /// Use it only on the strand.
  [[nodiscard]] rollout_keeper& keeper() noexcept { return *keeper_; }

 private:
  /// Calls `use` on the strand, unless this replica takes no changes.
  void post_change(done answer, std::function<void(const done&)> use);
  void post(std::function<void()> work);

  administration& owner_;
  const std::unique_ptr<rollout_keeper> keeper_;
};

}  // namespace muster::registry
