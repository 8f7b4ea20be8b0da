#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "muster/grid/registry/deploy/change_queue.hpp"
#include "muster/grid/registry/deploy/update_policy.hpp"
#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

namespace muster::grid::registry {

/// Proposes the changes of administrators and rollouts, and records them. It puts the changes of applications in order,
/// and waits until the nodes have applied them. Create it in a `shared_ptr`. Any thread may call it.
class application_changes : public std::enable_shared_from_this<application_changes> {
 public:
  using done = admin_answer<void>;

  struct ports {
    registry::replica_runtime& runtime;
    event_log& log;
    std::function<std::int64_t()> wall_clock_ms;
    std::function<std::string()> make_uuid;
  };

  struct application_request {
    requester caller;
    std::string application;
    update_policy policy;
    change_queue::kind kind;
    std::function<result<catalog::change>(const published_state&)> make_change;
    done answer;
  };

  /// `settings` must outlive this object.
  application_changes(const daemon::registry_settings& settings, ports dependencies)
      : settings_{settings}, ports_{std::move(dependencies)} {}

  [[nodiscard]] const ports& dependencies() const noexcept { return ports_; }

  /// Fails with `not_master` unless this replica accepts changes. On a slave, the error message names the master.
  [[nodiscard]] result<void> may_change() const;
  [[nodiscard]] catalog::edit_stamp make_edit_stamp(const requester& caller) const {
    return {ports_.wall_clock_ms(), caller.user};
  }
  /// Proposes a change, records it in the `audit_trail`, and logs it if tracing is on for that kind of change.
  void propose(const requester& caller, catalog::change change, replica_runtime::change_done answer);
  /// Proposes a change of an application when its turn has come, and answers once the connected nodes have applied it.
  void enqueue(application_request request);
  /// If `policy.waits`, wraps `answer` so that it waits until the servers are healthy. Call it before the change.
  [[nodiscard]] done with_wait(const std::string& name, const update_policy& policy, done answer) const;

 private:
  // These two functions run on the strand.
  void begin_change(const application_request& request);
  void await_rollout(const std::string& application, const update_policy& policy, lineage::serial serial, done answer);

  const daemon::registry_settings& settings_;
  const ports ports_;
  change_queue queue_;  ///< used only on the strand
};

[[nodiscard]] std::unexpected<admin_error> refuse_access(const session::access_denied& denied);
/// Reports `not_found` as an unknown application.
[[nodiscard]] std::unexpected<admin_error> refuse_application(const std::string& application, const error& cause);

}  // namespace muster::grid::registry
