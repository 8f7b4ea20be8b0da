#include "muster/grid/registry/replica/role_commands.hpp"

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/node/protocol/histories.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::registry {
namespace {

/// Checks that the slave `name` is fit to become the master. Fails if it has a failing disk or an invalid certificate,
/// but only while the current master still works.
result<void> check_fit_to_succeed(const published_state& state, const std::string& name) {
  const auto* const successor = state.replicas->find(name);
  if (!state.is_writable() || successor == nullptr || name == state.master_name) return {};
  const auto& condition = successor->condition;
  if (condition.has_failing_disk()) {
    return fail(errc::conflict,
                "'{}' stays a slave, because it could not store changes ({}); repair its disk, or use --force", name,
                to_text(condition.disk));
  }
  // Also reject a successor whose certificate is invalid: its open connections still work, but the other slaves could
  // not connect to it.
  if (!condition.has_invalid_certificate()) return {};
  return fail(errc::conflict, "'{}' stays a slave until you replace its certificate or use --force, because {}", name,
              to_text(condition.certificate));
}

/// Fails if the master works and cannot connect to the slave `name`, because it could not follow that slave afterwards.
result<void> check_reachable(const published_state& state, const std::string& name) {
  const auto* const master = state.replicas->find(state.master_name);
  if (!state.is_writable() || master == nullptr || !master->unreachable.contains(name)) return {};
  return fail(errc::conflict,
              "'{}' stays a slave, because the master cannot call it at {}; correct its firewall or its published "
              "address, or use --force",
              name, master->unreachable.at(name));
}

}  // namespace

void role_commands::turn(instant now) {
  const auto core = ports_.driver.replica().basic_status();
  last_contact_ = core.accepts_changes ? now : std::max(last_contact_.load(), core.last_contact);
  if (nodes_arrive_at_ == instant_never && ports_.driver.is_serving()) {
    nodes_arrive_at_ = std::max(now, old_sessions_end_) + arrival_timeout_;
  }
  if (held_promotion_ && now >= nodes_arrive_at_) ports_.strand.post(std::exchange(held_promotion_, nullptr));
  // Keep the last list while there is no master, because the master's report is gone by the time of a failover.
  if (const auto state = ports_.publisher.current(); !state->master_name.empty()) {
    ports_.driver.replica().set_last_choices(state->replicas->last_choices());
  }
  forget_with_master(now);
  listen_to_nodes(now);
}

void role_commands::handle_listening() {
  ports_.strand.post([this] { ports_.driver.replica().handle_listening(ports_.strand.now()); });
}

void role_commands::listen_to_nodes(instant now) {
  auto& replica = ports_.driver.replica();
  const bool is_master = replica.basic_status().phase == replication::phase::serving;
  const auto state = ports_.publisher.current();
  const auto told = is_master ? state->nodes.missing_changes : decltype(heard_from_nodes_){};
  const auto& problem_reports = state->nodes.problem_reports;
  const std::string dissenter{
      is_master && !problem_reports.empty() && is_empty_and_alone(*state) ? (*problem_reports.begin()).id() : ""};
  const bool has_same_dissenter = std::exchange(dissenting_node_, dissenter) == dissenter;
  if (std::exchange(heard_from_nodes_, told).is_same_as(told) && has_same_dissenter) return;
  std::optional<std::string> status_message;
  if (!dissenter.empty()) {
    status_message = fmt::format(
        "this master is empty, but node '{}' belongs to a grid with another database; to get that data, start the "
        "master once with --initdb-from-replica SLAVE and an Ice.Default.Locator that names that slave",
        dissenter);
  }
  for (const auto& node : told) {
    const auto seen = to_history(replica.history().database, node.value->history);
    if (!compare(replica.history(), seen).is_successor()) continue;
    status_message = fmt::format(
        "node '{}' has seen a master in the later term {}, but this master cannot reach that replica; restart that "
        "replica or restore the network to it",
        node.id(), seen.terms.current());
    break;
  }
  replica.handle_later_term(std::move(status_message), now);
  ports_.publisher.republish_if_status_changed();
}

bool role_commands::is_empty_and_alone(const published_state& state) const {
  return replication::is_newly_bootstrapped(ports_.driver.replica().history()) &&
         !ports_.driver.machine().has_user_data() && state.replicas->replicas.size() == 1 && state.nodes.nodes.empty();
}

duration role_commands::staleness() const {
  const auto state = ports_.publisher.current();
  if (state->role == replication::role::master && !state->master_name.empty()) return {};
  const instant contact = last_contact_;
  return contact == instant::min() ? duration::max() : std::max(ports_.strand.now() - contact, duration{});
}

// --- Promotion ---

void role_commands::promote(const std::string& name, bool force, change_done answer) {
  ports_.strand.post([=, this, answer = std::move(answer)] { promote_here(name, force, answer); });
}

void role_commands::promote_here(const std::string& name, bool force, const change_done& answer) {
  if (const auto fit = check_fit_to_succeed(*ports_.publisher.current(), name); !fit && !force) {
    return answer(fail(fit.error()));
  }
  if (const auto reached = check_reachable(*ports_.publisher.current(), name); !reached && !force) {
    return answer(fail(reached.error()));
  }
  if (!force && would_replace_master(name)) {
    if (const auto checked = check_against_nodes(); !checked) return answer(fail(checked.error()));
    if (ports_.strand.now() < nodes_arrive_at_) {
      if (held_promotion_) {
        return answer(fail(errc::conflict, "replica '{}' is being promoted; try again in a few seconds", name));
      }
      held_promotion_ = [=, this] { promote_here(name, force, answer); };
      return;
    }
  }
  ports_.driver.run_command(replication::operator_commands::promote{name, force}, after_turn(answer));
}

bool role_commands::would_replace_master(const std::string& successor) const {
  const auto status = ports_.driver.replica().status();
  // Return false if the arbiter lists this replica as in sync, because that already proves that it has all acknowledged
  // changes.
  return successor == own_name() && ports_.driver.is_serving() && status.role == replication::role::slave &&
         status.master_name.empty() && std::ranges::count(status.in_sync, successor) == 0;
}

result<void> role_commands::check_against_nodes() const {
  const auto& own = ports_.driver.replica().history();
  const auto state = ports_.publisher.current();
  std::set<std::string> confirmers;
  std::set<std::string> servers;
  lineage::serial fork = own.last;
  std::uint64_t seen = 0;
  for (const auto& node : state->nodes.missing_changes) {
    const auto& missing = *node.value;
    const auto found = compare(to_history(own.database, missing.history), own);
    if (!found.blocks_promotion()) continue;
    confirmers.emplace(node.id());
    servers.insert(missing.changed_servers.begin(), missing.changed_servers.end());
    fork = std::min(fork, found.fork);
    seen = std::max(seen, missing.history.serial);
  }
  if (confirmers.empty()) return {};
  const auto first_few = [](const std::set<std::string>& names) {
    const auto count = std::min(names.size(), node::protocol::missing_changes::names_max);
    const auto end = std::next(names.begin(), static_cast<std::ptrdiff_t>(count));
    return fmt::format("'{}'{}", fmt::join(names.begin(), end, "', '"), end == names.end() ? "" : " and more");
  };
  return fail(errc::conflict,
              "'{}' stays a slave: it has the changes up to serial {}, but those up to serial {} are known to node "
              "{}{}; promote a replica that has them, or use --force to discard them",
              own_name(), fork, seen, first_few(confirmers),
              servers.empty() ? "" : ", and the missing changes deploy or update server " + first_few(servers));
}

void role_commands::bootstrap(bool force, change_done answer) {
  post_command(replication::operator_commands::bootstrap{force}, std::move(answer));
}

void role_commands::rejoin(const std::string& name, change_done answer) {
  post_command(replication::operator_commands::rejoin{name}, std::move(answer));
}

void role_commands::pause_takeover(bool pauses, change_done answer) {
  post_command(replication::operator_commands::pause_failover{pauses}, std::move(answer));
}

void role_commands::post_command(replication::operator_command command, change_done answer) {
  ports_.strand.post([this, command = std::move(command), answer = std::move(answer)] {
    ports_.driver.run_command(command, after_turn(answer));
  });
}

void role_commands::hand_over(int attempts, done answer) {
  ports_.strand.post([this, attempts, answer = std::move(answer)] {
    auto status = ports_.driver.replica().status();
    auto& record = status.record;
    if (!record || record->is_paused) return answer({});
    const auto last_choices = ports_.publisher.current()->replicas->last_choices();
    std::stable_partition(record->slaves.begin(), record->slaves.end(),
                          [&](const auto& slave) { return !last_choices.contains(slave.name); });
    const auto successor = std::ranges::find_if(record->slaves, [&](const auto& slave) {
      return status.slave_peer(slave.name) && check_fit_to_succeed(*ports_.publisher.current(), slave.name);
    });
    if (successor == record->slaves.end()) return answer({});
    // Forcing is safe here. On a master, `force` only overrides pending rejoin commands, and those would be lost anyway
    // when this process exits.
    const replication::operator_commands::promote switchover{successor->name, /*force=*/true};
    ports_.driver.run_command(switchover, [this, attempts, answer](const auto& outcome) {
      if (outcome) return answer({});
      const bool tries_again = attempts > 1 && ports_.driver.replica().basic_status().accepts_changes;
      tries_again ? hand_over(attempts - 1, answer) : answer(fail(outcome.error()));
    });
  });
}

role_commands::change_done role_commands::after_turn(change_done answer) const {
  return [&strand = ports_.strand, answer = std::move(answer)](const result<lineage::serial>& outcome) {
    if (!strand.post([answer, outcome] { answer(outcome); })) answer(outcome);
  };
}

// --- Shutdown and retirement ---

void role_commands::shut_down(const requester& caller, const std::string& name, done answer) {
  ports_.strand.post([this, caller, name, answer = std::move(answer)] {
    const auto slave = ports_.driver.replica().status().slave_peer(name);
    if (name != own_name() && !slave) return answer(fail(errc::not_found, "no active replica is named '{}'", name));
    ports_.audit.add({caller, "shut_down_replica", name});
    if (slave) ports_.peers.shut_down(*slave);
    answer({});
    if (name == own_name()) ports_.end_process();
  });
}

void role_commands::handle_shut_down(replication::peer_id from) {
  ports_.strand.post([this, from] {
    if (ports_.driver.replica().basic_status().master_peer == from) ports_.end_process();
  });
}

void role_commands::retire(const std::string& name, done answer) {
  ports_.strand.post([this, name, answer = std::move(answer)] {
    const auto views = ports_.publisher.active_views();
    const auto found = std::ranges::find(views, name, &services::problems::replica_view::name);
    if (found == views.end()) {
      return answer(fail(errc::not_found, "no replica is named '{}'; see `muster replicas list`", name));
    }
    if (found->presence != services::problems::replica_presence::missing) {
      return answer(fail(errc::conflict, "replica '{}' is running, so it cannot be forgotten; stop it first", name));
    }
    auto& replica = ports_.driver.replica();
    const auto known = *std::ranges::find(replica.meta().known_replicas, name, &replication::replica_info::name);
    replica.forget_replica(known, ports_.strand.now());
    ports_.publisher.republish();
    ports_.strand.post([answer] { answer({}); });  // answer after this turn has stored the change
  });
}

// Forgets the slaves that the master has forgotten. A new master may never have met a slave, so a slave counts as
// forgotten only if the master has listed it earlier in the same term.
void role_commands::forget_with_master(instant now) {
  const auto state = ports_.publisher.current();
  const auto* master = state->replicas->find(state->master_name);
  if (state->phase != replication::phase::active || master == nullptr || master->slaves.empty()) return;
  if (std::exchange(last_replicas_, state->replicas) == state->replicas) return;
  auto before = std::exchange(listed_slaves_, {});
  if (std::exchange(listing_term_, state->term) != state->term) before.clear();
  for (const auto& [name, refusal] : master->slaves) {
    before.erase(name);
    if (refusal.empty()) listed_slaves_.insert(name);
  }
  auto& replica = ports_.driver.replica();
  for (const auto& known : std::vector{replica.meta().known_replicas}) {
    if (before.contains(known.name)) replica.forget_replica(known, now);
  }
}

}  // namespace muster::grid::registry
