#include "sim/grid/rollout_drill.hpp"

#include <algorithm>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/rollback.hpp"

namespace muster::sim::grid {
namespace {

constexpr const char* drilled = "drilled";
constexpr int drill_rounds = 4;
constexpr duration disturbance_delay_max = seconds{4};

}  // namespace

void rollout_drill::start(std::function<void()> then) {
  then_ = std::move(then);
  // The stop of a master's machine is a fault for the copies there, so two copies are elsewhere.
  copies_ = {server_count, server_count + 1, grid_.any_server().index()};
  copies_.resize(1 + run_.random.below(copies_.size()));
  starts_first_ = copies_.size() == 1 || run_.random.chance(1, 3);
  for (const auto machine : copies_) {
    for (const char* suffix : {"", "b"})
      ledger_.programs[fmt::format("{}-{}{}", drilled, machine, suffix)].machine = machine;
  }
  releases_.push_back(++ledger_.last_version);
  admin_.find_master()->replica()->administration().add_application({}, descriptor_for(releases_.back()), {},
                                                                    [](const auto&) {});
  round_began_at_ = run_.now();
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

registry::update_policy rollout_drill::any_policy() {
  return {.is_reviewed = true,
          .waits = true,
          .rolling_delay = run_.up_to(seconds{1}),
          .stable_time = seconds{run_.random.below(2)}};
}

void rollout_drill::begin_round(machine& master) {
  ++round_;
  round_began_at_ = run_.now();
  replaced_ = processes();
  const bool restarts = copies_.size() > 1 && run_.random.chance(1, 2);
  if (restarts) restart(master);
  if (!restarts || run_.random.chance(1, 3)) deploy(master);
  run_.clock.after(milliseconds{500} + run_.up_to(disturbance_delay_max), [this] { disturb(); });
}

void rollout_drill::deploy(machine& master) {
  const auto state = master.state();
  const auto& stored = *state->view.state.find_application(drilled);
  const bool goes_back = releases_.size() > 1 && run_.random.chance(1, 2);
  releases_.push_back(goes_back ? releases_[releases_.size() - 2] : ++ledger_.last_version);
  auto wanted = descriptor_for(releases_.back());
  descriptor::set_second_ids(wanted, descriptor::has_second_ids(stored.info->descriptor) != starts_first_);
  if (goes_back) wanted = catalog::descriptor_for_rollback(stored, releases_.size() - 2, std::nullopt).value();
  run_.say(master.name(), "** rolls {} to release {}", goes_back ? "back" : "on", releases_.back());
  auto policy = any_policy();
  if (run_.defect == sabotage::updates_at_once) policy.rolling_delay.reset();
  master.replica()->administration().sync_application({}, wanted, policy, [](const auto&) {});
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
  switch (run_.random.below(run_.has_arbiter ? 5 : 4)) {
    case 0: return master->reload();
    case 1: return master->kill();
    case 2: return admin_.restart(*master);
    case 3: return admin_.promote(grid_.any_server(), /*force=*/false, [](const auto&) {});
    default: master->lose_power(); run_.clock.after(run_.up_to(seconds{50}), [master] { master->boot(); });
  }
}

rollout_drill::process_list rollout_drill::processes() const {
  process_list out;
  for (const auto machine : copies_) {
    const auto& host = grid_.machines[machine].host;
    for (const auto& [id, release] : host.running()) out[{machine, host.pid_of(id)}] = release;
  }
  return out;
}

bool rollout_drill::is_settled(const machine* master) const {
  if (master == nullptr || admin_.is_busy() || !master->state()->is_writable()) return false;
  const auto state = master->state();
  for (const auto& entry : state->view.state.rollouts()) {
    if (!entry.value.content->has_ended()) return false;
  }
  // The master refuses the next rollout until the nodes have confirmed the last change of this one.
  if (!state->replicas->find(state->master_name)->driven_rollouts.empty()) return false;
  const auto running = processes();
  const auto is_new = [&](const auto& process) {
    return process.second == releases_.back() && !replaced_.contains(process.first);
  };
  return state->problems.empty() && state->nodes.nodes.size() == agent_count &&
         state->replicas->replicas.size() == server_count &&
         std::ranges::all_of(grid_.servers(), &machine::has_daemon) && running.size() == copies_.size() &&
         std::ranges::all_of(running, is_new);
}

void rollout_drill::watch() {
  const auto before = std::exchange(last_seen_, processes());
  const bool has_served =
      std::ranges::any_of(before, [&](const auto& process) { return last_seen_.contains(process.first); });
  if (round_ != 0 && !has_served) return run_.report_violation("a rollout leaves the service empty");
  const auto age = run_.now() - round_began_at_;
  if (age > seconds{150}) return run_.report_violation("the rollouts do not end with new processes of their release");
  if (auto* master = age > 3 * disturbance_delay_max ? admin_.find_master() : nullptr; is_settled(master)) {
    if (round_ == drill_rounds) {
      master->replica()->administration().remove_application({}, drilled, [](const auto&) {});
      return then_();
    }
    begin_round(*master);
  }
  run_.clock.after(milliseconds{500}, [this] { watch(); });
}

}  // namespace muster::sim::grid
