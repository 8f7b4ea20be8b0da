#include "sim/whole_grid/checker.hpp"

#include <algorithm>

namespace muster::sim::whole_grid {
namespace {

constexpr duration check_interval = milliseconds{500};
/// A node repeats a failed write after 5 s, and a failed start after at most 30 s.
constexpr duration store_time = seconds{8};
constexpr duration retry_time = seconds{35};
constexpr duration boot_time = seconds{15};
/// A connection that was cut has broken by then, and has been replaced.
constexpr duration reconnection_time = seconds{20};
/// The time that docs/guide/troubleshooting.md states.
constexpr duration problem_time = seconds{30};

bool is_broken(const machine& one) {
  return one.disk.state == disk_state::failing || one.disk.state == disk_state::hanging;
}

const grid::services::instance* find_passing(const grid::services::view& view, const std::string& id) {
  for (const auto* service : view.sorted()) {
    for (const auto& one : service->instances) {
      if (one.value.id() == id && one.value.verdict.status == grid::catalog::health::passing) return &one.value;
    }
  }
  return nullptr;
}

bool lists_wrong_port(const grid::services::view& view, const std::string& id, std::int32_t pid) {
  const auto* listed = find_passing(view, id);
  return listed != nullptr &&
         ports_of(listed->record->instance)[port_name] != host::ports_of(pid).more_ports[port_name];
}

}  // namespace

duration checker::measure(std::string_view condition, const std::string& subject, node_index where, bool holds) {
  if (holds) return run_.now() - holds_since_.try_emplace({condition, where, subject}, run_.now()).first->second;
  holds_since_.erase({condition, where, subject});
  return {};
}

// --- Processes ---

void checker::on_started(const machine& where, const std::string& id, version number) {
  run_.say(where.name(), "starts version {} of {}", number, id);
  const auto known = ledger_.programs.find(id);
  if (number == 0 || known == ledger_.programs.end()) {
    return run_.report_violation("{} runs a command that nobody has deployed, as {}", where.name(), id);
  }
  auto& entry = known->second;
  entry.has_run = true;
  if (entry.promise != promise::none && entry.is_delivered && number != entry.wanted) {
    run_.report_violation("{} goes back to version {} of {}", where.name(), number, id);
  }
}

void checker::on_signalled(const machine& where, const std::string& id, version number) {
  run_.say(where.name(), "stops version {} of {}", number, id);
  const auto& known = ledger_.programs.at(id);
  const bool is_ordered =
      !where.is_enabled() || where.host.is_condemned(id) || ledger_.is_drained.at(where.index()) != false;
  if (known.promise != promise::none && number == known.wanted && !is_ordered) {
    run_.report_violation("{} stops the healthy program {}", where.name(), id);
  }
}

// --- Masters ---

void checker::on_published(machine& where) {
  const auto state = where.state();
  const auto before = std::exchange(last_states_.at(where.index()), state);
  if (state == before || !state->is_serving) return;
  auto& stored = where.disk.database;
  if (!before || !before->is_serving || before->serial != state->serial || before->term != state->term) {
    stored.programs = versions_in(state->view.state);
    // A forced term counts once it is stored, even if its master then fails.
    const bool is_forced = ledger_.mandates.at(where.index()) == mandate::force && stored.term != state->term;
    if (is_forced) ledger_.give_up_all_but(stored.programs);
    stored.term = state->term;
  }
  const auto* master = grid_.master_of(*state);
  if (state->phase == grid::replication::phase::active && master != nullptr &&
      master->disk.database.term == state->term) {
    stored.provenance = master->disk.database.provenance;
    stored.last_force = master->disk.database.last_force;
  }
  // A node "follows the copy only when all its other replicas do".
  const auto& copy = grid_.machines[spare].disk.database;
  const auto follows_copy = [&](const machine* server) {
    return server->replica_name == grid_.machines[spare].replica_name || server->disk.database.term == copy.term;
  };
  if (copy.term.is_begun_by_copy() && std::ranges::all_of(grid_.servers(), follows_copy)) {
    ledger_.keep_all_but(copy.programs);
  }
  if (state->accepts_changes && (!before || !before->accepts_changes || before->term != state->term)) {
    check_new_master(where);
    if (stored.provenance == provenance::grid) ledger_.served_terms.push_back(state->term);
  }
}

void checker::check_new_master(const machine& master) {
  auto how = std::exchange(ledger_.mandates.at(master.index()), mandate::none);
  const auto& stored = master.disk.database;
  if (how == mandate::force) {
    // "`--force` discards the changes, and the nodes then stop the programs that the new master lacks."
    auto& forced = grid_.machines[master.index()].disk.database;
    forced.provenance = provenance::grid;
    forced.last_force = run_.now();
    return ledger_.give_up_all_but(stored.programs);
  }
  if (how == mandate::none && !reigns(master, grid_)) {
    // "A master that reaches no replica serves." Nodes cannot tell a promoted one that returns from a new one.
    if (stored.term.origin() != grid::lineage::term_origin::promotion) return;
    how = mandate::restart;
  }
  for (auto& [id, known] : ledger_.programs) {
    if (known.promise != promise::full || version_in(stored.programs, id) == known.wanted) continue;
    if (how == mandate::none) {
      return run_.report_violation("master {} has lost the acknowledged change of {}", master.name(), id);
    }
    // "The check covers only the changes that were made before the command, and only those of the slave's own
    // database".
    const bool can_ask = how == mandate::promotion && known.wanted <= ledger_.last_version_at_promotion &&
                         known.database == meta_of(stored).history.database;
    if (const auto confirmer = can_ask ? find_confirmer(master, id) : ""; !confirmer.empty()) {
      return run_.report_violation("{} is promoted without the change of {}, of which {} knows", master.name(), id,
                                   confirmer);
    }
    // The nodes "keep the programs that it lacks", but "a removal that the new master lacks is lost".
    known.leave_to_node();
  }
}

std::string checker::find_confirmer(const machine& master, const std::string& id) const {
  const auto& known = ledger_.programs.at(id);
  for (const auto* one : grid_.agents()) {
    // "The promotion is rejected if a replica or a node that answers knows of such changes". A node that
    // refuses this replica does not answer it.
    if (!is_in_contact(*one, master) || master.state()->nodes.problem_reports.get(one->name()) != nullptr) continue;
    // "If a hanging disk delays the promotion, a node that learns of a change only during that delay cannot block it."
    const bool is_too_late = !known.was_delivered_at_promotion && has_sound_disk_for_.at(master.index()) == duration{};
    if (one->index() == known.machine && known.is_delivered && !is_too_late) return "node " + one->name();
    const auto& stored = one->disk.database;
    if (known.wanted != 0 && stored.provenance == provenance::grid && version_in(stored.programs, id) == known.wanted) {
      return "replica " + one->name();
    }
  }
  return {};
}

// "A machine answers if its daemon has run for 15 s, its disk works, and its network has worked for 20 s."
bool checker::is_in_contact(const machine& one, const machine& server) const {
  return one.has_daemon() && grid_.net.reaches(one.index(), server.index()) && !is_broken(one) &&
         is_linked_for_.at(one.index()).at(server.index()) >= reconnection_time &&
         run_.now() - one.launched_at() >= boot_time;
}

// --- What may last only for a while ---

void checker::start() {
  for (const auto* one : grid_.agents()) check_machine(*one);
  for (auto& [id, known] : ledger_.programs) {
    check_program(id, known);
    check_denials(id, known);
  }
  for (const auto* server : grid_.servers()) check_answers(*server);
  run_.clock.after(check_interval, [this] { start(); });
}

void checker::check_machine(const machine& one) {
  const auto index = one.index();
  // "If the slave restarts after it has stored its promotion, it does not repeat the check".
  if (auto& how = ledger_.mandates.at(index); how == mandate::promotion && !one.has_daemon()) how = mandate::restart;
  has_sound_disk_for_.at(index) = measure("sound disk", {}, index, one.disk.state == disk_state::sound);
  for (const auto* server : grid_.servers()) {
    is_linked_for_.at(index).at(server->index()) =
        measure("link", server->name(), index, !grid_.net.is_cut(index, server->index()));
  }
  const auto is_reached = [&](const machine* other) {
    return other != &one && other->has_daemon() && grid_.net.carries(index, other->index());
  };
  const bool hides_cut = one.agent() != nullptr && one.agent()->knew_others_at_start() &&
                         one.agent()->agent_snapshot().has_source && met_others_at_.at(index) < one.launched_at();
  if (std::ranges::any_of(grid_.all, is_reached)) met_others_at_.at(index) = run_.now();
  if (measure("hidden cut", {}, index, hides_cut) > boot_time && !run_.is_plain) {
    run_.report_violation("{} has started cut off, and does not answer as stale", one.name());
  }
  // A copy on the spare machine has the name of another replica.
  const bool trusts_own_replica = one.agent() != nullptr && one.agent()->agent_snapshot().has_source &&
                                  one.agent()->agent_snapshot().source_name == one.name() &&
                                  !grid_.machines[spare].has_power();
  if (measure("outdated source", {}, index, trusts_own_replica && one.state() && one.state()->is_stale) > boot_time) {
    run_.report_violation("{} reads from its outdated replica, and does not answer as stale", one.name());
  }
  const bool works = one.agent() != nullptr && one.disk.state == disk_state::sound;
  const bool ignores_drain = works && ledger_.is_drained.at(index) == true && !one.host.running().empty();
  if (measure("ignored drain", {}, index, ignores_drain) > boot_time) {
    run_.report_violation("{} runs programs although it is drained", one.name());
  }
}

void checker::check_program(const std::string& id, ledger::entry& known) {
  const auto& one = grid_.machines[known.machine];
  const auto sound_for = has_sound_disk_for_.at(known.machine);
  const bool is_as_wanted = version_in(one.host.running(), id) == known.wanted;
  const bool is_applied = known.wanted != 0 ? is_as_wanted : known.has_run && !one.disk.node.servers.contains(id);
  const bool is_settled = is_applied && one.agent() != nullptr && known.promise != promise::none;
  const auto subject = fmt::format("{} {}", id, known.wanted);
  if (std::min(measure("applied", subject, 0, is_settled), sound_for) >= store_time) known.is_delivered = true;
  // "A node knows only what it could store on its disk."
  if (one.disk.state != disk_state::sound || known.promise == promise::none) known.is_delivered = false;

  // A plain node "waits for a replica that has the server's last change".
  const auto gives_plan = [&](const machine* server) {
    return is_in_contact(one, *server) && server->state() && server->state()->accepts_changes && !is_broken(*server) &&
           reigns(*server, grid_) && known.promise == promise::full;
  };
  const bool has_plan = !run_.is_plain || std::ranges::any_of(grid_.servers(), gives_plan);
  const bool is_owed = known.is_delivered && known.wanted != 0 && one.has_power() && one.is_enabled();
  const bool may_start = ledger_.is_drained.at(known.machine) == false && one.failure().empty() &&
                         sound_for >= std::min(retry_time, run_.now().time_since_epoch() - seconds{1});
  const auto down_for = measure("down", id, 0, is_owed && has_plan && may_start && !is_as_wanted);
  if (std::min(down_for, run_.now() - one.launched_at()) >
      boot_time + (one.host.has_crashed(id) ? retry_time : duration{})) {
    run_.report_violation("{} does not run its program {}", one.name(), id);
  }

  const auto has_program = [&](const machine* server) {
    return server->has_daemon() && grid_.net.carries(one.index(), server->index()) &&
           version_in(server->disk.database.programs, id) == known.wanted;
  };
  const bool hides_staleness = is_owed && known.promise == promise::full && one.agent() != nullptr &&
                               one.agent()->agent_snapshot().has_source && std::ranges::none_of(grid_.all, has_program);
  if (measure("not stale", id, 0, hides_staleness) > boot_time) {
    run_.report_violation("{} does not answer as stale, although no replica that it reaches has {}", one.name(), id);
  }
}

void checker::check_denials(const std::string& id, const ledger::entry& known) {
  const auto& host = grid_.machines[known.machine];
  const bool runs = known.is_delivered && known.wanted != 0 && version_in(host.host.running(), id) == known.wanted &&
                    host.is_enabled() && ledger_.is_drained.at(known.machine) == false;
  for (const auto* server : grid_.servers()) {
    const auto state = runs && !is_broken(*server) ? server->state() : nullptr;
    const bool lacks = state && state->is_serving && version_in(server->disk.database.programs, id) == 0;
    // "A slave that merely has no master answers from its copy of the database."
    const auto is_its_successor = [&](const machine* master) {
      return is_in_contact(*master, *server) && master->state() && master->state()->accepts_changes &&
             master->state()->term.number > state->term.number && reigns(*master, grid_) &&
             version_in(master->disk.database.programs, id) != 0 &&
             meta_of(server->disk.database).history.database == known.database;
    };
    const bool denies = lacks && !state->is_stale && std::ranges::any_of(grid_.servers(), is_its_successor);
    if (measure("denial", id, server->index(), denies) > problem_time) {
      run_.report_violation("the outdated replica {} denies {}", server->name(), id);
    }
    const auto* told = lacks ? state->nodes.missing_changes.get(host.name()) : nullptr;
    const bool hides = told != nullptr && (*told)->kept_servers.contains(id) && is_in_contact(host, *server) &&
                       find_passing(state->services, id) == nullptr;
    if (measure("hidden program", id, server->index(), hides) > boot_time) {
      run_.report_violation("{} does not list the kept program {}", server->name(), id);
    }
    const bool misleads = state && state->is_serving && is_in_contact(host, *server) &&
                          lists_wrong_port(state->services, id, host.host.pid_of(id));
    if (measure("wrong port", id, server->index(), misleads) > problem_time) {
      run_.report_violation("{} lists a named port that {} does not have", server->name(), id);
    }
  }
}

void checker::check_answers(const machine& server) {
  const auto state = server.state();
  const auto index = server.index();
  const bool is_serving = state && state->is_serving;
  const bool shows_no_problem = is_serving && state->problems.empty();
  for (const auto& [id, known] : ledger_.programs) {
    const auto deployed = version_in(server.disk.database.programs, id);
    const bool is_down = deployed != 0 && ledger_.is_drained.at(known.machine) == false &&
                         version_in(grid_.machines[known.machine].host.running(), id) != deployed;
    if (measure("hidden outage", id, index, shows_no_problem && is_down) > problem_time) {
      run_.report_violation("{} shows no problem while {} is down", server.name(), id);
    }
  }
  for (const auto* one : grid_.agents()) {
    const bool hides_disk =
        shows_no_problem && is_broken(*one) && one->has_daemon() && grid_.net.reaches(one->index(), index);
    if (measure("hidden disk", one->name(), index, hides_disk) > problem_time) {
      run_.report_violation("{} shows no problem while the disk of {} fails", server.name(), one->name());
    }
  }
  const auto* master = is_serving && state->is_writable() ? grid_.master_of(*state) : nullptr;
  if (measure("false writable", {}, index, master != nullptr && (is_broken(*master) || !master->has_daemon())) >
      problem_time) {
    run_.report_violation("{} says that it is writable while master {} cannot write", server.name(), master->name());
  }
  if (!is_serving) return;
  for (const auto& problem : state->problems) {
    ++problems_seen_.at(static_cast<std::size_t>(problem.kind));
    const bool misses = problem.kind == grid::services::problems::kind::slave_missing ||
                        problem.kind == grid::services::problems::kind::agent_missing;
    if (misses && ledger_.forgotten.contains(problem.subject)) {
      run_.report_violation("{} misses {} again, which was forgotten", server.name(), problem.subject);
    }
  }
}

// --- The end ---

std::string checker::find_illness() const {
  const auto master = std::ranges::find_if(
      grid_.servers(), [](const machine* server) { return server->state() && server->state()->accepts_changes; });
  for (const auto* server : grid_.servers()) {
    const auto state = server->state();
    if (!state || state->problems.empty()) continue;
    return fmt::format("{} shows {}", server->name(), state->problems.begin()->message_with_secrets());
  }
  if (master == grid_.servers().end()) return "there is no master";
  for (const auto* one : grid_.agents()) {
    if (auto illness = one->is_retired ? "" : find_illness(*one, **master); !illness.empty()) return illness;
  }
  return {};
}

std::string checker::find_illness(const machine& one, const machine& master) const {
  if (one.agent() == nullptr) return fmt::format("{} is down: {}", one.name(), one.failure());
  if (one.replica() != nullptr && (one.state()->master_name != master.replica_name || !one.state()->is_writable())) {
    return fmt::format("{} does not follow {}, and shows no problem", one.name(), master.name());
  }
  const auto& agent_snapshot = one.agent()->agent_snapshot();
  if (!agent_snapshot.has_source) return one.name() + " answers as stale";
  const auto& deployed = master.disk.database.programs;
  for (const auto& [id, known] : ledger_.programs) {
    if (known.promise == promise::full && version_in(deployed, id) != known.wanted) {
      return fmt::format("the acknowledged change of {} is lost", id);
    }
    if (known.machine == one.index() && version_in(one.host.running(), id) != version_in(deployed, id)) {
      return fmt::format("{} is not as the master has it, and no problem says so", id);
    }
  }
  std::size_t passing = 0;
  for (const auto* service : agent_snapshot.snapshot.services.sorted()) {
    if (!service->is_built_in()) passing += static_cast<std::size_t>(service->count(grid::catalog::health::passing));
  }
  if (passing != deployed.size()) {
    return fmt::format("{} lists {} of {} programs", one.name(), passing, deployed.size());
  }
  return {};
}

}  // namespace muster::sim::whole_grid
