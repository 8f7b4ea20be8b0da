#include "apps/daemons/replica_waits.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/daemon/service_notify.hpp"

namespace muster::apps {

std::string waiting_reason(const grid::registry::published_state& state, bool is_open) {
  using grid::replication::phase;
  switch (state.phase) {
    case phase::asking: return "this replica is asking the other replicas whether it may be the master";
    case phase::copying: return "this replica is copying the database of another replica";
    case phase::storing_role: return "this replica is writing its new role to its disk";
    case phase::catching_up: return fmt::format("this replica is catching up with master '{}'", state.master_name);
    case phase::searching:
    case phase::opening:
      if (!state.status_message.empty()) return state.status_message;
      return "this replica has no session with a master; check that the master is running, and that this replica "
             "reaches it through --join or Ice.Default.Locator";
    case phase::refused:
    case phase::stepped_down:
    case phase::start_refused:
    case phase::failed: return state.status_message;
    case phase::serving:
    case phase::read_only:
    case phase::active: break;
  }
  if (!is_open) return "this replica has not opened its client endpoints yet";
  if (state.phase != phase::serving || state.is_writable()) return {};
  if (!state.status_message.empty()) return state.status_message;
  return "this master accepts no changes; check that its disk works, and that it has the slaves that "
         "Muster.Registry.MinActiveSlaves requires";
}

wait_log::wait_log(std::function<grid::daemon::health()> health, event_log& log)
    : health_{std::move(health)}, log_{log} {
  strand_.post([this] { check(); });
}

void wait_log::check() {
  constexpr std::chrono::seconds check_interval{1};
  constexpr std::chrono::seconds ordinary_wait{10};
  const instant now = strand_.now();
  const auto replica = health_();
  if (replica.is_serving && std::exchange(has_replaced_status_, false)) grid::daemon::notify_wait_ended();
  if (replica.waiting != last_reason_) {
    logs_at_ = replica.waiting.empty() ? instant_never : now + ordinary_wait;
    last_reason_ = replica.waiting;
  }
  if (now >= logs_at_) {
    logs_at_ = instant_never;
    log_.write(event{severity::warning, "replica_waiting"}.with("message", last_reason_));
    has_replaced_status_ = !replica.is_serving;
    if (has_replaced_status_) grid::daemon::notify_waiting(last_reason_, /*counts_as_started=*/replica.master.empty());
  }
  strand_.at(now + check_interval, [this] { check(); });
}

}  // namespace muster::apps
