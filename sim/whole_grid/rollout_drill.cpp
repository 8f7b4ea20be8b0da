#include "sim/whole_grid/rollout_drill.hpp"

#include <algorithm>

#include "muster/grid/catalog/rollback.hpp"
#include "muster/grid/catalog/transfer/restore_plan.hpp"
#include "muster/grid/catalog/versions.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr const char* drilled = "drilled";
constexpr int drill_rounds = 9;
constexpr duration disturbance_delay_max = seconds{4};
/// A withdrawal ends 10 s after its delay, and the next master may withdraw the process again just before that.
constexpr duration withdrawal_time_max = seconds{25};

version release_in(const grid::catalog::state& stored) { return versions_in(stored).begin()->second; }

}  // namespace

void rollout_drill::start(std::function<void()> then) {
  then_ = std::move(then);
  // The stop of a master's machine is a fault for the copies there, so two copies are elsewhere.
  copies_ = {server_count, server_count + 1, grid_.any_server().index()};
  copies_.resize(1 + run_.random.below(copies_.size()));
  const grid::catalog::update_strategy strategy{.starts_first = copies_.size() == 1 || run_.random.chance(1, 3)};
  for (const auto machine : copies_) {
    for (const char* suffix : {"", "b"})
      ledger_.programs[fmt::format("{}-{}{}", drilled, machine, suffix)].machine = machine;
  }
  round_ = {.began_at = run_.now(), .wanted = ++ledger_.last_version};
  admin_.find_master()->replica()->administration().add_application({}, descriptor_for(round_.wanted),
                                                                    {.strategy = strategy}, [](const auto&) {});
  watch();
}

IceGrid::ApplicationDescriptor rollout_drill::descriptor_for(version release) const {
  auto out = descriptor_with_copies(drilled, release, /*copies=*/{});
  auto& properties = out.serverTemplates.at("program").descriptor->propertySet.properties;
  for (auto& property : properties) {
    if (property.name == "Muster.Service.Port") property.value = "auto";
  }
  properties.push_back({"Muster.Check.Implied", "0"});
  for (const auto machine : copies_) {
    out.nodes[std::string{machine_names.at(machine)}].serverInstances.push_back(
        {"program", {{"copy", std::to_string(machine)}}, {}, {}});
  }
  return out;
}

grid::registry::update_policy rollout_drill::any_policy() {
  return {.is_reviewed = true,
          .waits = true,
          .rolling_delay = run_.up_to(seconds{1}),
          .stable_time = seconds{run_.random.below(2)},
          .allows_down_nodes = run_.defect == sabotage::accepts_outages};
}

void rollout_drill::begin_round(machine& master) {
  const auto release = release_in(backups_.emplace_back(master.state()->view.state));
  round_ = {round_.number + 1, run_.now(), processes(), release, release};
  if (run_.random.chance(1, 3)) {
    drain_all();
    watch_closely(processes());
    return run_.clock.after(run_.up_to(seconds{2}), [this, &master] {
      begin_rollouts(master);
      round_.may_fail = true;
    });
  }
  begin_rollouts(master);
  run_.clock.after(milliseconds{500} + run_.up_to(disturbance_delay_max), [this] { disturb(); });
}

void rollout_drill::drain_all() {
  const bool is_at_once = run_.random.chance(1, 2);
  const auto common_time = run_.up_to(disturbance_delay_max);
  for (const auto machine : copies_) {
    const auto drain_time = is_at_once ? common_time : run_.up_to(2 * disturbance_delay_max);
    const auto resume_time = drain_time + seconds{1} + run_.up_to(seconds{20});
    const auto send = [this, machine](bool is_drained) {
      admin_.drain(*admin_.find_master(), machine, is_drained, /*is_forced=*/run_.defect == sabotage::forces_drains);
    };
    run_.clock.after(drain_time, [send] { send(/*is_drained=*/true); });
    run_.clock.after(resume_time, [send] { send(/*is_drained=*/false); });
    round_.quiet_at = std::max(round_.quiet_at, run_.now() + resume_time + seconds{3});
  }
}

void rollout_drill::begin_rollouts(machine& master) {
  if (copies_.size() > 1 && run_.random.chance(1, 3)) {
    restart(master);
    if (run_.random.chance(1, 3)) deploy(master, operation::update);
  } else {
    deploy(master, static_cast<operation>(run_.random.below(5)));
  }
}

void rollout_drill::deploy(machine& master, operation kind) {
  const auto& current = backups_.back();
  const auto& stored = *current.find_application(drilled);
  const auto& earlier = backups_[run_.random.below(backups_.size())];
  const bool goes_back =
      (kind == operation::rollback || kind == operation::restore) && release_in(earlier) != round_.previous;
  round_.wanted = goes_back ? release_in(earlier) : ++ledger_.last_version;
  auto wanted = descriptor_for(round_.wanted);
  if (!goes_back) {
    grid::catalog::choose_ids(stored, grid::catalog::strategy_of(stored).starts_first, wanted);
  } else if (kind == operation::rollback) {
    const auto number = grid::catalog::versions_of(*earlier.find_application(drilled)).back().number;
    wanted = grid::catalog::descriptor_for_rollback(stored, number, std::nullopt).value();
  } else {
    const auto step = grid::catalog::transfer::plan_restore(current, earlier, drilled).value().at(0);
    if (step.removes()) run_.report_violation("a restore of the same copies needs --force");
    wanted = *std::get<grid::catalog::sync_application>(step.changes.at(0)).descriptor;
  }
  run_.say(master.name(), "** rolls {} to {}release {}", goes_back ? "back" : "on",
           kind == operation::broken_update ? "the broken " : "", round_.wanted);
  round_.may_fail = kind == operation::broken_update || kind == operation::undone_update;
  if (kind == operation::broken_update) {
    for (const auto machine : copies_) grid_.machines[machine].host.break_version(round_.wanted);
    round_.wanted = round_.previous;
  } else if (kind == operation::undone_update) {
    run_.clock.after(milliseconds{500} + run_.up_to(2 * disturbance_delay_max), [this] { undo(); });
  }
  auto policy = any_policy();
  if (run_.defect == sabotage::updates_at_once && !round_.may_fail) policy.rolling_delay.reset();
  master.replica()->administration().sync_application({}, wanted, policy, [](const auto&) {});
}

void rollout_drill::undo() {
  auto* master = admin_.find_master();
  if (master == nullptr) return;
  // If the master has rejected this round's update, an undo could roll back the update of an earlier round.
  const auto state = master->state();
  bool has_begun = false;
  for (const auto& entry : state->view.state.rollouts()) {
    has_begun |= backups_.back().rollouts().get(entry.value.content->id) == nullptr;
  }
  if (!has_begun) return;
  run_.say(master->name(), "** undoes the update");
  const auto note_answer = [this, number = round_.number](const grid::registry::admin_result<void>& undone) {
    if (undone && round_.number == number) round_.wanted = round_.previous;
  };
  master->replica()->administration().rollouts().resume({}, drilled, grid::rollout::goal::undo, note_answer);
}

void rollout_drill::restart(machine& master) {
  const auto state = master.state();
  std::vector<std::string> servers;
  for (const auto& server : state->view.state.find_application(drilled)->owned->servers) servers.push_back(server.id);
  run_.say(master.name(), "** rolls a restart");
  master.replica()->administration().rollouts().restart({}, servers, any_policy(), [](const auto&) {});
}

void rollout_drill::disturb() {
  auto* master = admin_.find_master();
  switch (run_.random.below(6)) {
    case 0: return master->reload();
    case 1: return master->kill();
    case 2: return admin_.restart(*master);
    case 3: return admin_.promote(grid_.any_server(), /*force=*/false, [](const auto&) {});
    case 4: return cut_power(*master);
    default:
      round_.may_fail = true;
      round_.may_be_empty = copies_.size() < 3;
      cut_power(grid_.machines[copies_[run_.random.below(copies_.size())]]);
  }
}

void rollout_drill::cut_power(machine& victim) {
  victim.lose_power();
  run_.clock.after(run_.up_to(seconds{50}), [&victim] { victim.boot(); });
}

rollout_drill::process_list rollout_drill::processes() const {
  process_list out;
  for (const auto machine : copies_) {
    const auto& host = grid_.machines[machine].host;
    for (const auto& [id, release] : host.running()) {
      if (!host.is_broken(release)) out[{machine, host.pid_of(id)}] = release;
    }
  }
  return out;
}

bool rollout_drill::is_settled(const machine* master) const {
  if (run_.now() < round_.quiet_at) return false;
  if (master == nullptr || admin_.is_busy() || !master->state()->is_writable()) return false;
  const auto state = master->state();
  for (const auto& entry : state->view.state.rollouts()) {
    if (!entry.value.content->has_ended()) return false;
  }
  const auto release = release_in(state->view.state);
  if (release != round_.wanted && !(round_.may_fail && release == round_.previous)) return false;
  const auto running = processes();
  const auto is_new = [&](const auto& process) {
    return process.second == release && (round_.may_fail || !round_.before.contains(process.first));
  };
  return state->problems.empty() && state->nodes.nodes.size() == agent_count &&
         state->replicas->replicas.size() == server_count &&
         std::ranges::all_of(grid_.agents(), &machine::has_daemon) && running.size() == copies_.size() &&
         std::ranges::all_of(running, is_new);
}

void rollout_drill::check_withdrawals() {
  const auto before = std::exchange(withdrawn_since_, {});
  for (const auto* server : grid_.servers()) {
    const auto state = server->state();
    if (!state) continue;
    for (const auto& reported : state->nodes.servers) {
      const auto process = std::pair{ledger_.programs.at(reported.status.id).machine, reported.status.pid};
      if (!reported.status.condition.is_withdrawn || !last_seen_.contains(process)) continue;
      const auto since = withdrawn_since_[process] = before.contains(process) ? before.at(process) : run_.now();
      if (run_.now() - since > withdrawal_time_max) run_.report_violation("{} stays hidden", reported.status.id);
    }
  }
}

void rollout_drill::check_continuity(const process_list& before, const process_list& after) {
  if (std::ranges::any_of(before, [&](const auto& process) { return after.contains(process.first); })) return;
  run_.report_violation("a rollout or a drain leaves the service empty");
}

void rollout_drill::watch_closely(const process_list& before) {
  const auto current = processes();
  check_continuity(before, current);
  if (run_.now() < round_.quiet_at) run_.clock.after(milliseconds{5}, [this, current] { watch_closely(current); });
}

void rollout_drill::watch() {
  const auto before = std::exchange(last_seen_, processes());
  if (round_.number != 0 && !round_.may_be_empty && run_.now() >= round_.quiet_at) check_continuity(before, last_seen_);
  check_withdrawals();
  const auto age = run_.now() - round_.began_at;
  if (age > seconds{150}) return run_.report_violation("the rollouts do not end with new processes of their release");
  if (auto* master = age > 3 * disturbance_delay_max ? admin_.find_master() : nullptr; is_settled(master)) {
    if (round_.number == drill_rounds) {
      master->replica()->administration().remove_application({}, drilled, /*policy=*/{}, [](const auto&) {});
      return then_();
    }
    begin_round(*master);
  }
  run_.clock.after(milliseconds{500}, [this] { watch(); });
}

}  // namespace muster::sim::whole_grid
