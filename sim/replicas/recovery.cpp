#include "sim/replicas/recovery.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <vector>

#include "sim/faults.hpp"

namespace muster::sim::replicas {

using grid::replication::phase;
using grid::replication::role;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {
// A slave notices a silent master after master_silence_timeout, and waits at most retry_delay_max between two attempts
// to connect. `round_timeout` is longer than the sum of these two times. If the cluster has not converged after a
// round, the simulated operator does what the replicas' error messages advise, and waits for another round.
constexpr duration round_timeout = seconds{15};
constexpr int rounds_max = 4;
constexpr duration change_timeout = seconds{10};
}  // namespace

void recovery::run() {
  heal();
  if (cluster_.has_had_commands()) let_pending_work_end();
  master_ = choose_master();
  cluster_.on_refused_start([this](node_index index) { force_refused_master(index); });
  cluster_.log().line(cluster_.clock().now(), "sim", "** all faults end; the operator chooses {} as master",
                      cluster_.at(master_).name());
  assign_roles();
  for (int round = 0; !wait_until([this] { return has_converged(); }, round_timeout); ++round) {
    if (!cluster_.checks().violation().empty()) return;
    if (round == rounds_max) {
      cluster_.checks().on_violation(fmt::format("the cluster has not converged: {}", describe_replicas()));
      return;
    }
    follow_refusal_advice();
  }
  check_handover();
  if (cluster_.checks().violation().empty()) check_change_succeeds();
}

bool recovery::run_with_arbiter() {
  heal();
  cluster_.log().line(cluster_.clock().now(), "sim", "** all faults end");
  const auto has_recovered = [this] { return has_converged_on_holder(); };
  let_pending_work_end();
  if (cluster_.settings().forces_commands && !wait_until(has_recovered, round_timeout)) follow_refusal_advice();
  const bool needs_operator = !wait_until(has_recovered, round_timeout) && !can_recover_alone();
  if (needs_operator) force_failover();
  if (!wait_until(has_recovered, 3 * round_timeout)) {
    if (!needs_operator && !cluster_.checks().holds_all_confirmed_changes(master_)) {
      cluster_.checks().on_violation("the master has lost a change that was confirmed to a caller");
    }
    cluster_.checks().on_violation(fmt::format("the grid has not recovered: {}", describe_replicas()));
  }
  constexpr std::array last_trials{&recovery::check_handover, &recovery::check_arbiter_without_writes,
                                   &recovery::check_full_disk, &recovery::check_idle_grid};
  if (cluster_.checks().violation().empty()) (this->*last_trials.at(cluster_.random().below(last_trials.size())))();
  if (cluster_.checks().violation().empty()) check_change_succeeds();
  return !needs_operator;
}

void recovery::let_pending_work_end() {
  // A master waits a minute for a replica that has restarted during its rejoin.
  if (!wait_until([this] { return !cluster_.has_open_commands(); }, seconds{100})) {
    cluster_.checks().on_violation(fmt::format("a command has got no answer: {}", describe_replicas()));
  }
  static_cast<void>(wait_until([] { return false; }, change_timeout));
}

bool recovery::can_recover_alone() {
  const auto record = cluster_.arbiter().record();
  if (record && record->is_bootstrapping) return true;
  bool has_data = false;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto& history = cluster_.checks().durable_history(i);
    has_data |= history.has_database();
    if (record ? record->lists(cluster_.at(i).listing()) && history.last >= record->acknowledged
               : cluster_.at(i).is_running() && cluster_.at(i).replica()->basic_status().accepts_changes) {
      return true;
    }
  }
  return !record && !has_data;
}

bool recovery::has_converged_on_holder() {
  const auto record = cluster_.arbiter().record();
  if (!record) return false;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (cluster_.at(i).name() == record->holder.name) master_ = i;
  }
  if (record->is_paused) cluster_.issue(master_, {command::kind::resume});
  return !record->is_paused && record->slaves.size() + 1 == cluster_.size() && has_converged();
}

void recovery::force_failover() {
  const auto* advice = cluster_.arbiter().record() ? "promote --force" : "replicas promote NAME";
  if (describe_replicas().find(advice) == std::string::npos) {
    return cluster_.checks().on_violation(fmt::format("nobody tells the operator what to do: {}", describe_replicas()));
  }
  node* chosen = &cluster_.at(choose_master());
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica != nullptr && replica->basic_status().phase == phase::serving) chosen = &cluster_.at(i);
  }
  cluster_.checks().on_forced();
  cluster_.issue(chosen->index(), {command::kind::promote, chosen->name(), /*force=*/true});
  if (!wait_until([this] { return has_converged_on_holder(); }, round_timeout)) follow_refusal_advice();
}

node_index recovery::serving_master() {
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica != nullptr && replica->basic_status().accepts_changes) return i;
  }
  return master_;
}

void recovery::check_handover() {
  const node_index successor = cluster_.random().below(cluster_.size());
  cluster_.begin_calls();
  const auto has_handed_over = [&] {
    // It is asked again if the successor has just dropped out, or an earlier promotion has not ended yet.
    const auto* replica = cluster_.at(successor).replica();
    if (replica != nullptr && replica->basic_status().accepts_changes) return true;
    cluster_.issue(serving_master(), {command::kind::promote, cluster_.at(successor).name()});
    return false;
  };
  for (int i = 0; i < 5; ++i) cluster_.call(master_);
  const bool has_worked = wait_until(has_handed_over, round_timeout);
  cluster_.end_calls();
  std::swap(cluster_.desired(master_), cluster_.desired(successor));
  master_ = successor;
  if (!(has_worked && wait_until([this] { return has_converged(); }, round_timeout)) &&
      cluster_.checks().violation().empty()) {
    cluster_.checks().on_violation(fmt::format("a handover has not ended well: {}", describe_replicas()));
  }
}

void recovery::check_arbiter_without_writes() {
  // A slave that has left opens a new session, or is still missing at the end. Ended sessions prove nothing, because
  // that of a cancelled rejoin may time out now.
  const auto sessions = [this] {
    const auto kind = static_cast<std::size_t>(grid::replication::event_kind::slave_opened);
    return kind < cluster_.event_counts().size() ? cluster_.event_counts()[kind] : 0;
  };
  const auto sessions_before = sessions();
  const duration timeout = cluster_.settings().options.failover_timeout;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    cluster_.arbiter().set_fault(i, simulated_arbiter::fault::refuses_writes);
  }
  const duration length = timeout + fault_length(cluster_.random(), 2 * timeout);
  static_cast<void>(wait_until([] { return false; }, length));
  check_change_succeeds();
  cluster_.arbiter().heal();
  static_cast<void>(wait_until([] { return false; }, 2 * timeout));
  if (sessions() == sessions_before && has_converged()) return;
  cluster_.checks().on_violation("a slave has left because the arbiter refused writes");
}

void recovery::check_idle_grid() {
  const auto& options = cluster_.settings().options;
  const auto pass = [this](duration time) { static_cast<void>(wait_until([] { return false; }, time)); };
  pass(round_timeout);
  const auto revisions = cluster_.arbiter().revisions();
  pass(round_timeout);
  if (options.may_idle && cluster_.arbiter().revisions() != revisions) {
    return cluster_.checks().on_violation("an idle grid has added revisions to the arbiter");
  }
  const node_index failed = master_;
  if (cluster_.random().chance(1, 2)) {
    cluster_.at(failed).pause();
  } else {
    cluster_.arbiter().set_fault(failed, simulated_arbiter::fault::unreachable);
  }
  // A call to the arbiter takes a second to fail, and a slave that is a last choice waits for two more timeouts.
  const duration bound = 4 * options.failover_timeout + 2 * options.heartbeat_interval + seconds{2};
  const auto has_moved = [&] { return cluster_.arbiter().record()->holder.name != cluster_.at(failed).name(); };
  const bool has_worked = wait_until(has_moved, bound);
  heal();
  if (!has_worked || !wait_until([this] { return has_converged_on_holder(); }, 3 * round_timeout)) {
    cluster_.checks().on_violation(fmt::format("an idle master was not replaced: {}", describe_replicas()));
  }
}

void recovery::check_full_disk() {
  const node_index full = master_;
  cluster_.at(full).storage().set_fault(disk::fault::full);
  const auto has_moved = [&] {
    if (cluster_.at(full).replica()->basic_status().accepts_changes) cluster_.call(full);
    return cluster_.at(full).replica()->basic_status().role == role::slave;
  };
  const bool has_worked = wait_until(has_moved, round_timeout);
  cluster_.at(full).storage().set_fault(disk::fault::none);
  if (!has_worked || !wait_until([&] { return has_converged_on_holder() && master_ != full; }, round_timeout)) {
    cluster_.checks().on_violation(fmt::format("the role has not left a full disk: {}", describe_replicas()));
  }
}

void recovery::heal() {
  cluster_.net().links().heal_all();
  cluster_.arbiter().heal();
  cluster_.net().always_report_disconnects();
  cluster_.net().links().set_quality({});
  for (node_index i = 0; i < cluster_.size(); ++i) {
    cluster_.at(i).storage().set_fault(disk::fault::none);
    cluster_.at(i).set_commit_time_max(milliseconds{1});
    cluster_.at(i).set_files_fail(false);
    cluster_.at(i).set_next_stage_fails(false);
    cluster_.at(i).resume();
    cluster_.at(i).repair_clock();
  }
}

node_index recovery::choose_master() {
  // `history.acknowledged` is the serial up to which callers may have been told that their changes succeeded.
  const auto rank = [this](node_index i) {
    const auto& history = cluster_.checks().durable_history(i);
    const bool is_serving = cluster_.at(i).is_running() && cluster_.at(i).replica()->basic_status().accepts_changes;
    return std::tuple{history.has_database() && cluster_.checks().holds_all_confirmed_changes(i),
                      history.terms.current().number, is_serving, history.acknowledged, history.last};
  };
  node_index best = 0;
  for (node_index i = 1; i < cluster_.size(); ++i) {
    if (rank(i) > rank(best)) best = i;
  }
  return best;
}

void recovery::assign_roles() {
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const role desired_role = i == master_ ? role::master : role::slave;
    cluster_.desired(i) = {.options = {.role = desired_role, .force = false, .copy_from = std::nullopt}};
    if (!cluster_.at(i).is_running()) {
      cluster_.start_later(i, i == master_ ? milliseconds{1} : milliseconds{50});
    } else if (cluster_.at(i).options().role != desired_role ||
               cluster_.at(i).replica()->basic_status().phase == phase::stepped_down) {
      cluster_.at(i).stop();  // It restarts in the desired role.
    }
  }
}

void recovery::force_refused_master(node_index index) {
  if (index != master_ || ++forced_starts_ > 3) return;
  // The operator insists on this master, even if other replicas have more changes.
  cluster_.desired(index).options.force = true;
}

template <typename Condition>
bool recovery::wait_until(Condition condition, duration timeout) {
  return step_until(cluster_, condition, timeout, milliseconds{20});
}

bool recovery::knows_all_replicas(node_index index) {
  const auto& reported = cluster_.checks().known_replicas(index);
  if (!reported.master_first || reported.replicas.size() != cluster_.size() ||
      reported.replicas.front().name != cluster_.at(master_).name()) {
    return false;
  }
  return std::ranges::all_of(reported.replicas, [this](const grid::replication::replica_info& info) {
    const auto owner = node_of_endpoints(info.report);
    return owner && info.report == endpoints_of(*owner, cluster_.at(*owner).endpoints_version());
  });
}

bool recovery::has_converged() {
  const auto* master = cluster_.at(master_).replica();
  if (master == nullptr || !master->basic_status().accepts_changes) return false;
  const auto& master_history = master->history();
  std::size_t active_slaves = 0;
  for (const auto& slave : master->status().slaves) active_slaves += slave.active ? 1U : 0U;
  if (active_slaves + 1 != cluster_.size()) return false;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica == nullptr) return false;
    if (i != master_ && replica->basic_status().phase != phase::active) return false;
    if (!knows_all_replicas(i)) return false;
    const auto& own_history = replica->history();
    if (own_history.database != master_history.database || own_history.last != master_history.last ||
        own_history.terms.term_of(own_history.last) != master_history.terms.term_of(master_history.last)) {
      return false;
    }
  }
  return true;
}

void recovery::follow_refusal_advice() {
  if (const auto* replica = cluster_.at(master_).replica();
      replica != nullptr && replica->basic_status().phase == phase::stepped_down) {
    cluster_.log().line(cluster_.clock().now(), cluster_.at(master_).name(),
                        "** has stepped down and is forced to be the master");
    cluster_.desired(master_).options.force = true;
    cluster_.at(master_).stop();
  }
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (i == master_) continue;
    const auto* replica = cluster_.at(i).replica();
    const bool is_refused = replica == nullptr || replica->basic_status().phase == phase::refused ||
                            replica->basic_status().phase == phase::start_refused;
    if (!is_refused || !cluster_.checks().may_be_refused(i, master_)) continue;
    cluster_.log().line(cluster_.clock().now(), cluster_.at(i).name(),
                        "** is refused, as expected, and restarts with a copy of the master's database");
    cluster_.desired(i).options.copy_from = cluster_.at(master_).name();
    if (replica != nullptr) cluster_.at(i).stop();
  }
}

void recovery::check_change_succeeds() {
  // Propose several changes, because each one is random and may be invalid.
  std::vector<ticket> tickets;
  const auto any_succeeded = [&] {
    for (const ticket id : tickets) {
      if (cluster_.succeeded(id)) return true;
    }
    return false;
  };
  for (int attempt = 0; attempt < 40; ++attempt) {
    // The master may be down for a moment: a commit that began before `heal` can still fail and end its process.
    if (cluster_.at(master_).is_running()) tickets.push_back(cluster_.call(master_));
    if (wait_until(any_succeeded, change_timeout / 40)) break;
    if (!cluster_.checks().violation().empty()) return;
  }
  if (!any_succeeded()) {
    cluster_.checks().on_violation(
        fmt::format("no change succeeds after all faults have ended: {}", describe_replicas()));
    return;
  }
  if (!wait_until([this] { return has_converged(); }, change_timeout) && cluster_.checks().violation().empty()) {
    cluster_.checks().on_violation(
        fmt::format("the cluster does not converge again after a change: {}", describe_replicas()));
  }
}

std::string recovery::describe_replicas() {
  std::string out;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica == nullptr) {
      out += fmt::format("{} is down; ", cluster_.at(i).name());
      continue;
    }
    const auto status = replica->status();
    std::size_t active_slaves = 0;
    for (const auto& slave : status.slaves) active_slaves += slave.active ? 1U : 0U;
    out += fmt::format("{} {} {} at {} of term {}, {} of {} slaves active{}{}; ", cluster_.at(i).name(),
                       to_string(status.role), to_string(status.phase), status.history.last,
                       status.history.terms.current(), active_slaves, status.slaves.size(),
                       status.status_message.empty() ? "" : ": ", status.status_message);
  }
  return out;
}

}  // namespace muster::sim::replicas
