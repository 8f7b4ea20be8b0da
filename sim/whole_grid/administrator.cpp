#include "sim/whole_grid/administrator.hpp"

#include <algorithm>

#include <fmt/ranges.h>

#include "muster/grid/catalog/transfer/restore_plan.hpp"
#include "muster/grid/registry/admin/take_backup.hpp"
#include "muster/grid/registry/replica/import_commit.hpp"

namespace muster::sim::whole_grid {
namespace {

const grid::registry::requester operator_on_duty{.user = "admin"};

bool serves(const machine& server) { return server.state() && server.state()->is_serving; }

std::string refusal_of(const grid::registry::admin_result<void>& outcome) {
  return outcome ? "" : outcome.error().cause.message;
}

/// Whether a promotion that has failed like this cannot make its replica the master later.
bool has_no_effect(const error& cause, bool has_arbiter) {
  // The arbiter's record already names the replica then.
  if (has_arbiter && cause.message.find("cannot store its role") != std::string::npos) return false;
  return cause.code == errc::conflict || cause.message.find("cannot carry out a promotion now") != std::string::npos;
}

}  // namespace

database restored_from(database backup) {
  backup.content.meta = grid::replication::mark_restored(backup.content.meta.value()).value();
  backup.known_agents.clear();
  backup.machines.clear();
  backup.provenance = provenance::accident;
  return backup;
}

machine* administrator::find_master() {
  std::vector<machine*> masters;
  std::ranges::copy_if(grid_.all, std::back_inserter(masters),
                       [](const machine* one) { return one->state() && one->state()->accepts_changes; });
  return masters.empty() ? nullptr : masters[run_.random.below(masters.size())];
}

// --- Commands ---

void administrator::bootstrap(machine& server) {
  if (server.replica() == nullptr) return;
  server.replica()->runtime().roles().bootstrap(/*force=*/false, [this, &server](const auto& outcome) {
    run_.say(server.name(), "** bootstrap: {}", outcome ? "done" : outcome.error().message);
    for (const auto* other : grid_.servers()) {
      const auto history = meta_of(other->disk.database).history;
      if (outcome && history.has_database() && history.database != meta_of(server.disk.database).history.database) {
        run_.report_violation("{} is bootstrapped although {} has data", server.name(), other->name());
      }
    }
  });
}

void administrator::deploy(machine& master, const std::string& application, const ledger::copies& wanted) {
  run_.say(master.name(), "** deploys {} as {}", application, wanted);
  ledger_.note_deployment(application, wanted);
  const auto note_answer = [=, this, &master](const grid::registry::admin_result<void>& outcome) {
    run_.say(master.name(), "** has deployed {}: {}", application, outcome ? "yes" : refusal_of(outcome));
    const auto& stored = master.disk.database.programs;
    const auto is_kept = [&](node_index where) {
      return version_in(stored, program{application, where}.id()) == (wanted.contains(where) ? wanted.at(where) : 0);
    };
    // The answer waits for the nodes, so the grid may have gone on since the change was acknowledged.
    const bool is_current = master.state() && master.state()->accepts_changes && reigns(master, grid_);
    if (!outcome || !is_current || !std::ranges::all_of(grid_.agents(), is_kept, &machine::index)) return;
    ledger_.note_acknowledgement(application, wanted, meta_of(master.disk.database).history.database);
    ++changes_acknowledged_;
  };
  // The checker sees a replica's turn when it has ended.
  const auto done = [this, note_answer](const grid::registry::admin_result<void>& outcome) {
    run_.clock.after({}, [note_answer, outcome] { note_answer(outcome); });
  };
  auto& replica = master.replica()->administration();
  if (wanted.empty()) return replica.remove_application(operator_on_duty, application, /*policy=*/{}, done);
  if (master.state()->view.state.find_application(application) == nullptr) {
    return replica.add_application(operator_on_duty, descriptor_of(application, wanted), /*policy=*/{}, done);
  }
  replica.sync_application(operator_on_duty, descriptor_of(application, wanted), {.is_reviewed = true}, done);
}

void administrator::drain(machine& server, node_index node, bool is_drained, bool is_forced) {
  if (!serves(server)) return;
  run_.say(server.name(), "** {} {}", is_drained ? "drains" : "resumes", machine_names.at(node));
  const auto command = ++ledger_.drain_commands.at(node);
  ledger_.is_drained.at(node).reset();
  auto& unanswered = unanswered_drains_.at(node);
  unanswered[command] = run_.now();
  const auto note_answer = [=, this, &unanswered](const grid::registry::admin_result<void>& outcome) {
    if (!outcome && !is_forced && outcome.error().cause.code == errc::conflict) unanswered.erase(command);
    if (!outcome) return;
    unanswered.erase(command);
    // The answers do not tell in which order the node has got two commands that were under way together.
    if (unanswered.upper_bound(command) != unanswered.end()) ++ledger_.drain_commands.at(node);
    // An earlier command at another replica may still reach the node.
    std::erase_if(unanswered, [&](const auto& sent) { return run_.now() - sent.second > seconds{30}; });
    if (unanswered.empty() && command == ledger_.drain_commands.at(node)) ledger_.is_drained.at(node) = is_drained;
  };
  server.replica()->administration().drain_node(operator_on_duty, std::string{machine_names.at(node)}, {is_drained},
                                                is_forced, note_answer);
}

void administrator::promote(machine& successor, bool force, const std::function<void(const std::string&)>& done) {
  if (!serves(successor)) return done("it does not answer");
  auto& busy_until = promotion_ends_.at(successor.index());
  if (run_.now() < busy_until) return done("its last promotion has not ended");
  // The command goes to the master if the successor has one.
  auto* master = grid_.master_of(*successor.state());
  const bool is_handover = master != nullptr && serves(*master);
  if (is_handover && (force || master == &successor)) return done("there is a master");
  run_.say(successor.name(), "** is promoted{}", force ? " with --force" : "");
  auto& how = ledger_.mandates.at(successor.index());
  if (!is_handover) how = force ? mandate::force : mandate::promotion;
  if (is_handover && !reigns(*master, grid_)) how = mandate::restart;
  ledger_.last_version_at_promotion = ledger_.last_version;
  for (auto& [id, known] : ledger_.programs) known.was_delivered_at_promotion = known.is_delivered;
  busy_until = run_.now() + seconds{30};
  auto& asked = is_handover ? *master : successor;
  asked.replica()->administration().promote_replica(
      operator_on_duty, successor.replica_name, force,
      [this, done, &successor, &busy_until, &how](const auto& outcome) {
        busy_until = {};
        if (!outcome && has_no_effect(outcome.error().cause, run_.has_arbiter)) how = mandate::none;
        run_.say(successor.name(), "** promotion: {}", outcome ? "done" : refusal_of(outcome));
        run_.clock.after({}, [done, refusal = refusal_of(outcome)] { done(refusal); });
      });
}

void administrator::forget(machine& master, const machine& retired) {
  run_.say(master.name(), "** forgets {}", retired.name());
  auto& replica = master.replica()->administration();
  replica.forget_agent(operator_on_duty, retired.name(), [](const auto&) {});
  if (retired.index() >= server_count) return;
  const auto is_heard_by_all = [this, &master] {
    return !grid_.machines[spare].has_power() && std::ranges::all_of(grid_.servers(), [&](const machine* server) {
      return server->is_retired ||
             (serves(*server) && server->state()->master_name == master.name() &&
              grid_.net.reaches(master.index(), server->index()) && server->disk.state == disk_state::sound);
    });
  };
  replica.forget_replica(operator_on_duty, retired.name(), [=, this, name = retired.name()](const auto& outcome) {
    if (!outcome || !is_heard_by_all()) return;
    run_.clock.after(seconds{2}, [=, this] {
      if (is_heard_by_all()) ledger_.forgotten.insert(name);
    });
  });
}

void administrator::forget_name(machine& master, const std::string& name) {
  run_.say(master.name(), "** forgets the name {}", name);
  master.replica()->administration().forget_replica(operator_on_duty, name, [](const auto&) {});
}

void administrator::revoke(machine& server, const std::string& name, std::optional<std::int64_t> until_ms) {
  run_.say(server.name(), "** revokes {}", name);
  const auto note_answer = [=, this, &server](const result<grid::registry::revocation_report>& report) {
    run_.say(server.name(), "** has revoked {}: {}", name, report ? "yes" : report.error().message);
    if (!report) return;
    const auto state = server.state();
    const auto confirm = [&](std::string_view kind, const machine& one, grid::trust::revocations& confirmed) {
      const auto is_it = [&](const auto& pending) { return pending.kind == kind && pending.name == one.name(); };
      // A daemon that has ended, or cannot write, may have been replaced or have lost the file since its word.
      const bool is_steady =
          one.has_daemon() && one.disk.state == disk_state::sound && run_.now() - one.launched_at() > seconds{20};
      if (is_steady && one.name() != name && std::ranges::none_of(report->pending, is_it)) {
        confirmed[name] = report->until_ms;
      }
    };
    for (auto* one : state ? grid_.agents() : std::span<machine* const>{}) {
      if (state->replicas->find(one->name()) != nullptr) confirm("replica", *one, one->disk.database.confirmed);
      if (state->nodes.nodes.find(one->name()) != nullptr) confirm("node", *one, one->disk.node.confirmed);
    }
  };
  server.replica()->runtime().trust().revoke(operator_on_duty, name, until_ms, note_answer);
}

void administrator::back_up(const machine& server) {
  if (!serves(server) || server.replica()->is_blocked() || server.disk.database.provenance != provenance::grid) return;
  run_.say(server.name(), "** is backed up");
  keep_backup(server.disk.database, server.state()->view.state);
}

void administrator::keep_backup(database saved, grid::catalog::state content) {
  backups_.push_back(std::move(saved));
  if (backups_.size() > 2) backups_.pop_front();
  exported_ = std::move(content);
}

void administrator::save_backup(const machine& master) {
  grid::registry::take_backup(master.replica()->runtime(), /*may_be_stale=*/false,
                              [this, &master](const result<grid::registry::backup>& taken) {
                                if (!taken || master.disk.database.provenance != provenance::grid) return;
                                run_.say(master.name(), "** has sent a backup");
                                grid::replication::commit all;
                                all.meta = encode(taken->meta);
                                grid::registry::row_stream rows{taken->state};
                                const auto read = grid::registry::read_row_stream(
                                    [&] { return rows.next(1 + run_.random.below(2000)); },
                                    [&](std::uint8_t table, std::uint64_t key, byte_view value) {
                                      all.rows.push_back({table, key, bytes{value.begin(), value.end()}});
                                      return result<void>{};
                                    });
                                grid::replication::testing::memory_store store;
                                if (!read || !store.commit(std::move(all))) {
                                  return run_.report_violation("a backup cannot be read");
                                }
                                database saved = master.disk.database;
                                saved.content = store.live_copy;
                                saved.programs = versions_in(taken->state);
                                keep_backup(std::move(saved), taken->state);
                              });
}

void administrator::restore_running(machine& master) {
  const auto steps = grid::catalog::transfer::plan_restore(master.state()->view.state, exported_);
  run_.say(master.name(), "** restores a backup: {}", steps ? "yes" : steps.error().message);
  const versions saved = versions_in(exported_);
  for (const auto& step : steps.value_or(std::vector<grid::catalog::transfer::restore_step>{})) {
    if (!ledger_.applications.contains(step.subject)) continue;  // another workload owns it
    ledger::copies wanted;
    for (const auto* one : grid_.agents()) {
      const version number = version_in(saved, program{step.subject, one->index()}.id());
      if (number == 0 || one->is_retired) continue;
      // The checker orders deployments by their versions, so a program that changes gets a new one.
      const auto& before = ledger_.applications.at(step.subject);
      wanted[one->index()] =
          before.contains(one->index()) && before.at(one->index()) == number ? number : ++ledger_.last_version;
    }
    deploy(master, step.subject, wanted);
  }
}

// --- Procedures ---

void administrator::start() {
  while (!steps_.empty()) {
    step_began_at_ = step_began_at_.value_or(run_.now());
    if (!steps_.front().is_done() && run_.now() - *step_began_at_ < steps_.front().timeout) break;
    steps_.pop_front();
    step_began_at_.reset();
  }
  run_.clock.after(milliseconds{200}, [this] { start(); });
}

void administrator::then(std::function<void()> action) {
  await([action = std::move(action)] {
    action();
    return true;
  });
}

void administrator::await(std::function<bool()> condition, duration timeout) {
  steps_.push_back({std::move(condition), timeout});
}

void administrator::stop(machine& one) {
  then([&one] { one.stop(); });
  await([&one] { return !one.has_daemon(); });
}

void administrator::await_serving(machine& server) {
  await([&server] { return server.has_daemon() && (server.replica() == nullptr || serves(server)); }, seconds{15});
}

void administrator::restart(machine& one, const start_options& once) {
  stop(one);
  then([&one, once] { one.start(once); });
  await_serving(one);
  // Options are for one start.
  then([&one] { one.start(); });
}

void administrator::promote_by_restart(machine& slave) {
  stop(slave);
  then([this, &slave] {
    // A role that the replica was given lasts only as long as its name.
    auto meta = meta_of(slave.disk.database);
    if (meta.last_role != grid::replication::role::slave || meta.lost) return slave.start();
    ledger_.mandates.at(slave.index()) = mandate::restart;
    if (run_.is_plain) {
      slave.replica_name = grid::daemon::master_replica_name;
      return slave.start();
    }
    meta.appointed.reset();
    slave.disk.database.content.meta = encode(meta);
    slave.start({.takes_role = true});
  });
  await([&slave] { return serves(slave) || !slave.failure().empty(); }, seconds{15});
  then([&slave] {
    if (!slave.failure().empty() && !slave.has_daemon()) slave.replica_name = slave.name();
    slave.start();
  });
}

void administrator::restart_under_own_name(machine& server) {
  stop(server);
  then([&server] { server.replica_name = server.name(); });
  restart(server);
}

void administrator::restart_with_force(machine& server) {
  if (run_.has_arbiter) return restart(server);  // The option is refused, but each start begins a higher term.
  stop(server);
  then([this, &server] {
    ledger_.mandates.at(server.index()) = mandate::force;
    server.start({.force = true});
  });
  await_serving(server);
  then([&server] { server.start(); });
}

void administrator::copy_from(const std::string& source, machine& slave) {
  stop(slave);
  then([=, this, &slave] {
    note_replaced_database(slave);
    slave.start({.initdb_from_replica = source});
  });
  await([&slave] { return serves(slave) || !slave.failure().empty(); }, seconds{20});
  then([&slave] { slave.start(); });
}

void administrator::note_replaced_database(machine& slave) {
  // The copy gives up what only this replica has.
  slave.disk.database.provenance = provenance::accident;
  ledger_.note_lost_database(grid_, slave);
  for (const auto* server : grid_.all) {
    if (server != &slave && server->state() && server->state()->accepts_changes) {
      ledger_.give_up_all_but(server->disk.database.programs);
    }
  }
}

void administrator::rejoin(machine& slave) {
  const auto is_open = std::make_shared<bool>(false);
  then([=, this, &slave] {
    auto* asked = run_.random.chance(1, 3) ? &slave : find_master();
    if (asked == nullptr || !serves(*asked)) return;
    run_.say(asked->name(), "** lets {} rejoin", slave.name());
    note_replaced_database(slave);
    *is_open = true;
    asked->replica()->runtime().roles().rejoin(slave.replica_name, [=, this, &slave](const auto& outcome) {
      run_.say(slave.name(), "** has rejoined: {}", outcome ? "yes" : outcome.error().message);
      *is_open = false;
    });
  });
  await([is_open] { return !*is_open; });
}

void administrator::copy_master(machine& slave) {
  if (serves(slave) && run_.random.chance(3, 4)) return rejoin(slave);
  // `Master` stands for whichever replica has the role, but no replica copies from its own name.
  const std::string role{grid::daemon::master_replica_name};
  if (slave.replica_name != role) return copy_from(role, slave);
  if (const auto* master = find_master(); master != nullptr && master->replica_name != role) {
    copy_from(master->replica_name, slave);
  }
}

void administrator::copy_to_slaves(const machine& master) {
  for (auto* slave : grid_.servers()) {
    if (slave != &master && !slave->is_retired) copy_master(*slave);
  }
}

void administrator::pause_takeover(bool pauses) {
  if (!run_.has_arbiter) return;
  const auto is_done = std::make_shared<bool>();
  await([=, this] {
    auto& server = grid_.any_server();
    if (!*is_done && serves(server)) {
      server.replica()->administration().pause_takeover(
          operator_on_duty, pauses, [is_done](const auto& outcome) { *is_done = *is_done || outcome.has_value(); });
    }
    return *is_done;
  });
}

void administrator::restore(machine& server) {
  pause_takeover(/*pauses=*/true);
  for (auto* other : grid_.servers()) {
    if (other != &server && other->state() && other->state()->role == grid::replication::role::master) stop(*other);
  }
  stop(server);
  then([this, &server] {
    run_.say(server.name(), "** is restored");
    server.disk.database = restored_from(backups_.front());
    ledger_.note_lost_database(grid_, server);
    if (!run_.has_arbiter) ledger_.mandates.at(server.index()) = mandate::force;
    server.start({.force = !run_.has_arbiter});
  });
  await_serving(server);
  then([&server] { server.start(); });
  if (run_.has_arbiter) {
    then([this, &server] { promote(server, /*force=*/true, [](const std::string&) {}); });
    await([&server] { return serves(server) && server.state()->accepts_changes; }, seconds{15});
  }
  copy_to_slaves(server);
  pause_takeover(/*pauses=*/false);
}

void administrator::import(machine& master, bool into_new_directory) {
  pause_takeover(/*pauses=*/true);
  stop(master);
  then([=, this, &master] {
    auto& stored = master.disk.database;
    const auto meta = into_new_directory ? grid::replication::durable_meta{} : meta_of(stored);
    if (meta.lost || meta.last_role == grid::replication::role::slave) return;
    run_.say(master.name(), "** imports into {} directory", into_new_directory ? "a new" : "its");
    if (run_.has_arbiter) grid_.arbiter.lose_record();
    const grid::catalog::transfer::proxy_text_codec no_proxies;
    const auto imported =
        grid::catalog::transfer::validate(grid::catalog::transfer::to_registry_data(exported_, no_proxies), no_proxies)
            .value();
    grid::replication::testing::memory_store store;
    MUSTER_INVARIANT(store.commit(grid::registry::import_commit(meta, imported, run_.random)).has_value(),
                     "memory has room");
    stored = {.content = store.live_copy,
              .revocations = into_new_directory ? bytes{} : stored.revocations,
              .programs = versions_in(exported_),
              .provenance = provenance::accident};
    stored.term = meta_of(stored).history.terms.current();
    // With a new database, the grid goes on only when the slaves have been told to copy it.
    if (!into_new_directory) ledger_.mandates.at(master.index()) = mandate::force;
    ledger_.note_lost_database(grid_, master);
    ledger_.give_up_all_but(stored.programs);
  });
  then([&master] { master.start(); });
  await_serving(master);
  if (into_new_directory) copy_to_slaves(master);
  pause_takeover(/*pauses=*/false);
}

void administrator::leave_grid(machine& one) {
  stop(one);
  then([this, &one] {
    one.disk.node.grid.reset();
    one.disk.node.revocations.clear();
    one.disk.node.confirmed.clear();
    ledger_.note_lost_files(one.index(), /*loses_grid=*/true);
    one.start();
  });
}

}  // namespace muster::sim::whole_grid
