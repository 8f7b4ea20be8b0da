#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/executor.hpp"
#include "muster/grid/registry/replica/transport.hpp"

namespace muster::grid::registry {

class replication_driver;

/// Routes an *inspection* (an administrator's request to call an admin facet or to read a file) to its target replica.
/// Only a master can forward an inspection to another replica, and a slave answers only its master. Any thread may use
/// this class.
///
/// The error `outcome_unknown` means that the target was not reached. Other errors are the target's answer, unless this
/// replica is overloaded or has stopped.
class replica_inspections {
 public:
  /// Carries out an inspection of this process. It must not block.
  using inspector = std::function<void(const node::protocol::inspection&, const node::protocol::inspection_done&)>;

  replica_inspections(std::string own_name, executor& strand, replication_driver& driver, transport& peers)
      : own_name_{std::move(own_name)}, strand_{strand}, driver_{driver}, peers_{peers} {}

  /// Sets the function that inspects this process. Call it once, before the first inspection of this replica.
  void attach(inspector inspect_self) { inspect_self_ = std::move(inspect_self); }

  /// The facet through which the master makes a slave run a health check. The operation name is the check's id; see
  /// `loopback_checks`.
  static constexpr std::string_view check_facet = "Muster.Check";
  using check_runner = std::function<void(const std::string& check_id, const node::protocol::inspection_done&)>;
  /// Sets the function that runs health checks for the master. Call it once, before the replica starts. `run` is called
  /// on the strand.
  void offer_checks(check_runner run) { run_check_ = std::move(run); }

  void inspect(const std::string& replica, node::protocol::inspection request,
               const node::protocol::inspection_done& done);
  void handle_forwarded(replication::peer_id from, node::protocol::inspection request,
                        const node::protocol::inspection_done& done);

 private:
  void post(task work, const node::protocol::inspection_done& done);

  const std::string own_name_;
  executor& strand_;
  replication_driver& driver_;
  transport& peers_;
  inspector inspect_self_;
  check_runner run_check_;
};

}  // namespace muster::grid::registry
