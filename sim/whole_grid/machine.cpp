#include "sim/whole_grid/machine.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr duration failure_restart_delay = seconds{2};
constexpr duration stop_step_timeout = seconds{5};
constexpr duration stop_timeout = seconds{30};

}  // namespace

machine::machine(run_state& run, network& net, replicas::simulated_arbiter& arbiter, node_index index,
                 std::vector<node_index> locator, observer& watcher)
    : host{run,
           disk,
           {.on_start = [this](const std::string& id, version number) { observer_.on_started(*this, id, number); },
            .on_signal = [this](const std::string& id, version number) { observer_.on_signalled(*this, id, number); },
            .on_end =
                [this](const grid::node::process_ended& ended) {
                  if (agent_) agent_->handle_process_ended(ended);
                }}},
      replica_name{run.is_plain && index == 0 ? grid::daemon::master_replica_name : machine_names.at(index)},
      run_{run},
      observer_{watcher},
      log_{run, machine_names.at(index)},
      locator_{std::move(locator)},
      around_{run, net, arbiter, index, disk, log_, booted_at_, locator_, properties, other_record_},
      is_enabled_{index != spare} {}

std::shared_ptr<const grid::registry::published_state> machine::state() const {
  return replica_ ? replica_->runtime().current() : nullptr;
}

void machine::boot() {
  if (is_retired || std::exchange(has_power_, true)) return;
  run_.say(name(), "** boots");
  booted_at_ = run_.now();
  around_.net.set_power(index(), /*is_on=*/true);
  launch_later(seconds{1});
}

void machine::lose_power() {
  if (!std::exchange(has_power_, false)) return;
  run_.say(name(), "** loses power");
  around_.net.set_power(index(), /*is_on=*/false);
  host.lose_power();
  end_daemon();
}

void machine::start(start_options once) {
  run_.say(name(), "** is started{}{}{}", once.force ? " with --force" : "", once.takes_role ? " as Master" : "",
           once.initdb_from_replica ? " with --initdb-from-replica " + *once.initdb_from_replica : "");
  is_enabled_ = true;
  options_ = std::move(once);
  failure_.clear();
  launch_later(milliseconds{100});
}

void machine::stop() {
  run_.say(name(), "** is stopped");
  is_enabled_ = false;
  host.condemn();
  if (replica_) replica_->administration().rollouts().leave();
  if (!agent_) return handle_agent_end(/*reason=*/{});
  agent_->stop();
  run_.clock.after(stop_timeout, [this, launch = launches_] {
    if (launch == launches_) end_daemon();
  });
}

void machine::reload() {
  if (!agent_ || !is_enabled_) return;
  run_.say(name(), "** is reloaded");
  restart_delay_ = milliseconds{300};
  if (replica_) replica_->administration().rollouts().leave();
  agent_->hand_over();
}

void machine::kill() {
  run_.say(name(), "** is killed");
  restart_delay_ = failure_restart_delay;
  end_daemon();
}

void machine::launch_later(duration delay) {
  run_.clock.after(delay, [this, launch = launches_] {
    if (launch == launches_) this->launch();
  });
}

void machine::launch() {
  if (!has_power_ || !is_enabled_ || has_daemon()) return;
  if (disk.state == disk_state::hanging) return launch_later(seconds{1});
  ++launches_;
  launched_at_ = run_.now();
  std::erase_if(ended_replicas_, [](const auto& ended) { return !ended->is_blocked(); });
  if (index() < server_count || index() == spare) {
    replica_ = std::make_unique<replica_process>(
        around_, replica_name, options_,
        replica_process::callbacks{.on_published = std::bind_front(&machine::handle_published, this),
                                   .on_failure = std::bind_front(&machine::handle_failure, this),
                                   .on_other_database = [this](uuid former, uuid other) {
                                     if (agent_) agent_->handle_grid_changed(former, other);
                                   }});
  }
  if (index() == spare) return;
  // A server's node waits a second for its own replica.
  const auto delay = replica_ ? run_.up_to(seconds{1}) : duration{};
  run_.clock.after(delay, [this, launch = launches_] {
    if (launch != launches_ || !is_enabled_) return;
    agent_ = std::make_unique<agent_process>(around_, host, std::bind_front(&machine::handle_agent_end, this));
  });
}

void machine::handle_published() {
  if (state()->is_serving) {
    options_ = {};
    failure_.clear();
  }
  observer_.on_published(*this);
}

void machine::handle_failure(const std::string& reason) {
  run_.say(name(), "** ends: {}", reason);
  failure_ = reason;
  restart_delay_ = failure_restart_delay;
  if (!agent_) return end_daemon();
  run_.defect == sabotage::stops_on_failure ? agent_->stop() : agent_->hand_over();
}

void machine::handle_agent_end(const std::string& reason) {
  if (!reason.empty()) run_.report_violation("the node of {} gives up: {}", name(), reason);
  agent_.reset();
  if (!replica_) return end_daemon();
  const auto finish = [this, launch = launches_] {
    if (launch == launches_) end_daemon();
  };
  replica_->stop([this, finish] { run_.clock.after(milliseconds{1}, finish); });
  run_.clock.after(stop_step_timeout, finish);
}

void machine::end_daemon() {
  agent_.reset();
  if (replica_) {
    replica_->halt();
    ended_replicas_.push_back(std::move(replica_));
  }
  ++launches_;
  launch_later(restart_delay_);
}

machine* site::master_of(const grid::registry::published_state& state) const {
  machine* found = nullptr;
  for (auto* server : servers()) {
    if (server->replica_name != state.master_name) continue;
    const auto& stored = server->disk.database;
    if (found == nullptr ||
        (stored.term == state.term && meta_of(stored).last_role == grid::replication::role::master)) {
      found = server;
    }
  }
  return found;
}

}  // namespace muster::sim::whole_grid
