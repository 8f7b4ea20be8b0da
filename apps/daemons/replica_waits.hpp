#pragma once

#include <functional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/daemon/http/http_health.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/os/strand.hpp"

namespace muster::apps {

/// Says why the replica does not serve yet, or why its grid accepts no changes. Empty if it waits for nothing.
/// `is_open` tells whether its client endpoints are open.
[[nodiscard]] std::string waiting_reason(const grid::registry::published_state& state, bool is_open);

/// Logs why the replica is waiting, once for each reason that lasts longer than an ordinary start or failover. If the
/// replica does not serve meanwhile, it also tells the service manager. Without a master, the replica then counts as
/// started, so that it does not hold up the boot.
class wait_log {
 public:
  wait_log(std::function<grid::daemon::health()> health, event_log& log);

 private:
  void check();

  const std::function<grid::daemon::health()> health_;
  event_log& log_;
  std::string last_reason_;
  instant logs_at_{instant_never};
  bool has_replaced_status_{false};
  os::strand strand_{{.name = "waits"}};
};

}  // namespace muster::apps
