#pragma once

#include <functional>
#include <string>
#include <utility>

#include "muster/base/executor.hpp"
#include "muster/grid/registry/transport.hpp"

namespace muster::registry {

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
  using inspector = std::function<void(const node_protocol::inspection&, const node_protocol::inspection_done&)>;

  replica_inspections(std::string own_name, executor& strand, replication_driver& driver, transport& peers)
      : own_name_{std::move(own_name)}, strand_{strand}, driver_{driver}, peers_{peers} {}

  /// Call it once, before the first inspection of this replica.
  void attach(inspector inspect_self) { inspect_self_ = std::move(inspect_self); }

  void inspect(const std::string& replica, node_protocol::inspection request,
               const node_protocol::inspection_done& done);
  void handle_forwarded(replication::peer_id from, node_protocol::inspection request,
                        const node_protocol::inspection_done& done);

 private:
  void post(task work, const node_protocol::inspection_done& done);

  const std::string own_name_;
  executor& strand_;
  replication_driver& driver_;
  transport& peers_;
  inspector inspect_self_;
};

}  // namespace muster::registry
