#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/grid/registry/state/published_state.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Opens a new connection to each port of each other active replica every few seconds. A slave opens its own connection
/// to the master, so it works even if no machine can call it. Otherwise that would show only once it is needed.
class reachability_watch {
 public:
  /// Maps the name of each replica that cannot be called to the addresses of the first port that has failed.
  using unreachable = std::map<std::string, std::string>;

  /// `on_change` runs on the watch's thread.
  reachability_watch(Ice::CommunicatorPtr communicator, const daemon::registry_settings& settings,
                     registry::state_source current, std::function<void(unreachable)> on_change);
  reachability_watch(const reachability_watch&) = delete;
  reachability_watch& operator=(const reachability_watch&) = delete;
  ~reachability_watch() { strand_->stop(); }

 private:
  struct target {
    instant due_at{};  ///< `instant_never` during an attempt
    int failures_in_a_row{0};
    std::string tried{};
  };

  void look();
  /// Calls the ports one after the other, until one fails.
  void call(const locator::active_replica& replica, std::size_t port_index);
  /// `tried` is empty after a success.
  void handle_outcome(const std::string& name, const std::string& tried);

  const Ice::CommunicatorPtr communicator_;
  const registry::state_source current_;
  const Ice::Identity replica_id_;
  const duration timeout_;
  const std::function<void(unreachable)> on_change_;
  std::map<std::string, target> targets_;
  unreachable reported_;
  /// Shared with the running attempts, which may outlive this object.
  const std::shared_ptr<os::strand> strand_{std::make_shared<os::strand>(os::strand::options{.name = "reachability"})};
};

}  // namespace muster::grid::ice
