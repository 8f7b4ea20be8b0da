#include "sim/replicas/fault_injector.hpp"

#include <array>
#include <tuple>
#include <utility>

#include "muster/grid/replication/journal/durable_meta.hpp"
#include "sim/faults.hpp"

namespace muster::sim::replicas {

using grid::replication::role;
using std::chrono::milliseconds;
using std::chrono::seconds;

fault_injector::fault_injector(cluster& simulation, sabotage defect)
    : cluster_{simulation}, defect_{defect}, backups_(simulation.size()), snapshots_(simulation.size()) {
  cluster_.on_refused_start([this](node_index index) { handle_refused_start(index); });
}

void fault_injector::begin() {
  is_active_ = true;
  schedule_next();
  if (cluster_.settings().command_interval) schedule_commands();
}

duration fault_injector::random_fault_length() {
  return fault_length(cluster_.random(), cluster_.settings().fault_length_max);
}

void fault_injector::log_fault(node_index index, std::string_view text) {
  cluster_.log().line(cluster_.clock().now(), cluster_.at(index).name(), "** {}", text);
}

node_index fault_injector::desired_master() {
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (cluster_.desired(i).options.role == role::master) return i;
  }
  return 0;
}

void fault_injector::schedule_next() {
  cluster_.clock().after(until_next_fault(cluster_.random(), cluster_.settings().fault_interval), [this] {
    if (!is_active_) return;
    inject();
    schedule_next();
  });
}

void fault_injector::schedule_commands() {
  cluster_.clock().after(until_next_fault(cluster_.random(), *cluster_.settings().command_interval), [this] {
    if (!is_active_) return;
    const node_index subject = random_node();
    const duration spread = cluster_.random().chance(1, 2) ? milliseconds{20} : seconds{3};
    for (std::uint64_t left = 1 + cluster_.random().below(4); left > 0; --left) {
      cluster_.clock().after(fault_length(cluster_.random(), spread), [this, subject] {
        if (is_active_) issue_random_command(subject);
      });
    }
    schedule_commands();
  });
}

void fault_injector::issue_random_command(node_index subject) {
  using enum command::kind;
  constexpr std::array verbs{promote, promote, promote, rejoin, rejoin, rejoin, bootstrap, pause, resume, resume};
  prng& random = cluster_.random();
  const scenario& settings = cluster_.settings();
  command issued{verbs.at(random.below(verbs.size())), cluster_.at(subject).name(),
                 settings.forces_commands && random.chance(1, 2)};
  const bool is_empty = !cluster_.checks().durable_history(subject).has_database();
  if (settings.options.can_bootstrap && is_empty && random.chance(2, 3)) issued.verb = bootstrap;
  // Without the record, any promotion is the operator's word, and may discard changes as a forced one does.
  if (issued.verb == promote && settings.faults.lose_record != 0 && !settings.forces_commands) return;
  cluster_.issue(random.chance(1, 2) ? subject : random_node(), issued);
}

void fault_injector::inject() {
  if (defect_ == sabotage::clones_a_master && cluster_.random().chance(1, 4)) {
    clone_master();
    return;
  }
  const fault_weights& frequencies = cluster_.settings().faults;
  if (frequencies.total() == 0) return;
  const bool is_careful = cluster_.settings().policy == operator_policy::careful;
  const std::array<std::pair<std::uint32_t, void (*)(fault_injector&)>, 18> choices{{
      {frequencies.kill, [](fault_injector& self) { self.kill_one(); }},
      {frequencies.kill_all, [](fault_injector& self) { self.kill_all(); }},
      {frequencies.stop, [](fault_injector& self) { self.stop_one(); }},
      {frequencies.pause, [](fault_injector& self) { self.pause_one(); }},
      {frequencies.partition, [](fault_injector& self) { self.partition_network(); }},
      {frequencies.reset_connection, [](fault_injector& self) { self.cluster_.net().break_random_connection(); }},
      {is_careful ? frequencies.promote : 0, [](fault_injector& self) { self.promote_carefully(); }},
      {is_careful ? 0 : frequencies.promote, [](fault_injector& self) { self.promote_recklessly(); }},
      {frequencies.disk_full, [](fault_injector& self) { self.fill_disk(); }},
      {frequencies.disk_broken, [](fault_injector& self) { self.break_disk(); }},
      {frequencies.disk_slow, [](fault_injector& self) { self.slow_disk(); }},
      {frequencies.stage_fails + frequencies.new_endpoints,
       [](fault_injector& self) {
         const auto& weights = self.cluster_.settings().faults;
         const node_index index = self.random_node();
         if (self.cluster_.random().below(weights.stage_fails + weights.new_endpoints) < weights.stage_fails) {
           self.cluster_.at(index).set_next_stage_fails(true);
         } else {
           self.cluster_.at(index).change_endpoints();
         }
       }},
      {frequencies.copy_database, [](fault_injector& self) { self.restart_as_copy(); }},
      {frequencies.restore_backup, [](fault_injector& self) { self.back_up_or_restore(); }},
      {frequencies.empty_disk, [](fault_injector& self) { self.empty_disk(); }},
      {frequencies.arbiter, [](fault_injector& self) { self.disturb_arbiter(); }},
      {frequencies.lose_record, [](fault_injector& self) { self.lose_record(); }},
      {frequencies.disk_snapshot, [](fault_injector& self) { self.take_or_restore_snapshot(); }},
  }};
  run_random_action(choices, frequencies.total(), cluster_.random(), *this);
}

void fault_injector::kill_one() { cluster_.at(random_node()).kill(); }

void fault_injector::kill_all() {
  for (node_index i = 0; i < cluster_.size(); ++i) cluster_.at(i).kill();
}

void fault_injector::stop_one() { cluster_.at(random_node()).stop(); }

void fault_injector::pause_one() {
  const node_index index = random_node();
  cluster_.at(index).pause();
  cluster_.clock().after(random_fault_length(), [this, index] { cluster_.at(index).resume(); });
}

void fault_injector::partition_network() {
  const std::size_t machines = cluster_.size();
  // Puts each machine on one of two sides, and cuts the network between the sides in one direction or both.
  const std::uint64_t sides = 1 + cluster_.random().below((std::uint64_t{1} << machines) - 2);
  const bool is_one_way = cluster_.random().chance(1, 4);
  cluster_.log().line(cluster_.clock().now(), "net", "** is partitioned: sides {:b}{}", sides,
                      is_one_way ? ", one way" : "");
  for (node_index from = 0; from < machines; ++from) {
    for (node_index to = 0; to < machines; ++to) {
      const bool from_side = ((sides >> from) & 1U) != 0;
      const bool to_side = ((sides >> to) & 1U) != 0;
      if (from_side != to_side && (from_side || !is_one_way)) cluster_.net().links().set_cut(from, to, /*cut=*/true);
    }
  }
  cluster_.clock().after(random_fault_length(), [this] {
    cluster_.log().line(cluster_.clock().now(), "net", "** is healed");
    cluster_.net().links().heal_all();
  });
}

void fault_injector::promote_carefully() {
  const node_index old_master = desired_master();
  // Kill the old master before choosing its successor. While it runs, it can confirm more changes to callers.
  cluster_.at(old_master).kill();
  std::vector<node_index> candidates;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (i != old_master && cluster_.checks().durable_history(i).has_database() &&
        cluster_.checks().holds_all_confirmed_changes(i)) {
      candidates.push_back(i);
    }
  }
  if (candidates.empty()) return;  // The old master restarts as master.
  const node_index new_master = candidates[cluster_.random().below(candidates.size())];
  log_fault(new_master, "is promoted");
  cluster_.desired(old_master).options = {.role = role::slave, .force = false, .copy_from = std::nullopt};
  cluster_.desired(new_master).options = {.role = role::master, .force = false, .copy_from = std::nullopt};
  cluster_.at(new_master).kill();
  cluster_.start_later(new_master, milliseconds{10 + static_cast<std::int64_t>(cluster_.random().below(500))});
}

void fault_injector::promote_recklessly() {
  const node_index index = random_node();
  const bool has_arbiter = cluster_.settings().options.has_arbiter;
  if (has_arbiter && cluster_.random().chance(1, 4)) {
    return cluster_.issue(index, {cluster_.random().chance(1, 3) ? command::kind::pause : command::kind::resume});
  }
  if (has_arbiter || cluster_.random().chance(1, 2)) {
    // Without a restart: any master hands over, and the replica promotes itself if it has no master.
    for (node_index i = 0; i < cluster_.size(); ++i) {
      cluster_.issue(i, {command::kind::promote, cluster_.at(index).name()});
    }
    return;
  }
  const bool becomes_master = cluster_.desired(index).options.role == role::slave;
  log_fault(index, becomes_master ? "is promoted" : "becomes a slave");
  cluster_.desired(index).options = {.role = becomes_master ? role::master : role::slave,
                                     .force = becomes_master && cluster_.random().chance(1, 4),
                                     .copy_from = std::nullopt};
  if (becomes_master && cluster_.random().chance(2, 3)) {
    // Any other master becomes a slave only at its next start. Until then the cluster may have several masters.
    for (node_index i = 0; i < cluster_.size(); ++i) {
      if (i == index) continue;
      cluster_.desired(i).options.role = role::slave;
      if (cluster_.random().chance(1, 2)) cluster_.at(i).stop();
    }
  }
  if (cluster_.random().chance(1, 2)) {
    cluster_.at(index).kill();
  } else {
    cluster_.at(index).stop();
  }
}

void fault_injector::handle_refused_start(node_index index) {
  if (!is_active_ || cluster_.settings().options.has_arbiter) return;
  const bool is_careful = cluster_.settings().policy == operator_policy::careful;
  if (!is_careful && cluster_.random().chance(1, 2)) {
    cluster_.desired(index).options.force = true;
    return;
  }
  if (cluster_.desired(index).options.role != role::master) return;
  // This replica has refused to start as master, for example because another replica has more changes. So the operator
  // chooses the master again. A careful operator chooses a replica that holds every change confirmed to a caller, which
  // makes --force safe. A reckless operator chooses the replica with the highest term.
  const auto rank = [&](node_index i) {
    const auto& history = cluster_.checks().durable_history(i);
    return std::tuple{is_careful && cluster_.checks().holds_all_confirmed_changes(i), history.terms.current().number,
                      history.last, i == index};
  };
  node_index best = index;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (rank(i) > rank(best)) best = i;
  }
  cluster_.desired(best).options.force = is_careful;
  // The new master must keep its own database, even if `restart_as_copy` has asked it to copy another replica's.
  cluster_.desired(best).options.copy_from.reset();
  if (best == index) return;
  log_fault(index, fmt::format("is refused as a master; the operator chooses {}", cluster_.at(best).name()));
  cluster_.desired(index).options.role = role::slave;
  cluster_.at(index).stop();  // It may have restarted as master since it refused to start.
  if (cluster_.desired(best).options.role == role::slave) {
    cluster_.desired(best).options.role = role::master;
    cluster_.at(best).stop();
  }
}

void fault_injector::fill_disk() {
  const node_index index = random_node();
  log_fault(index, "has a full disk");
  cluster_.at(index).storage().set_fault(disk::fault::full);
  cluster_.clock().after(random_fault_length(), [this, index] {
    log_fault(index, "has free disk space again");
    cluster_.at(index).storage().set_fault(disk::fault::none);
  });
}

void fault_injector::break_disk() {
  const node_index index = random_node();
  log_fault(index, "has a disk that fails once");
  cluster_.at(index).storage().set_fault(disk::fault::broken);
}

void fault_injector::slow_disk() {
  const node_index index = random_node();
  log_fault(index, "has a slow disk");
  cluster_.at(index).set_commit_time_max(seconds{1});
  cluster_.clock().after(random_fault_length(), [this, index] {
    if (!is_active_) return;
    log_fault(index, "has a fast disk again");
    cluster_.at(index).set_commit_time_max(cluster_.settings().commit_time_max);
  });
}

void fault_injector::restart_as_copy() {
  const node_index index = random_node();
  if (cluster_.settings().policy == operator_policy::careful && cluster_.desired(index).options.role == role::master) {
    return;
  }
  node_index from = random_node();
  if (from == index) return;
  log_fault(index, fmt::format("will become a copy of {}", cluster_.at(from).name()));
  cluster_.desired(index).options.copy_from = cluster_.at(from).name();
  cluster_.at(index).kill();
}

void fault_injector::back_up_or_restore() {
  const node_index index = random_node();
  auto& backup = backups_[index];
  if (!backup) {
    if (!cluster_.checks().durable_history(index).has_database()) return;
    log_fault(index, "is backed up");
    backup = cluster_.at(index).storage().durable();
    return;
  }
  if (cluster_.settings().policy == operator_policy::careful && cluster_.desired(index).options.role == role::master) {
    return;
  }
  log_fault(index, "gets its backup restored");
  cluster_.at(index).kill();
  disk_image restored = *std::exchange(backup, std::nullopt);
  auto meta = grid::replication::mark_restored(restored.meta);
  if (!meta) {
    cluster_.checks().on_violation(fmt::format("a backup cannot be restored: {}", meta.error().message));
    return;
  }
  if (defect_ != sabotage::restore_keeps_disk_id) restored.meta = *std::move(meta);
  cluster_.at(index).storage().overwrite(std::move(restored));
  cluster_.checks().on_overwritten(index);
}

void fault_injector::empty_disk() {
  const node_index index = random_node();
  const node_index other = (index + 1) % cluster_.size();
  if (!cluster_.checks().durable_history(other).has_database()) return;  // one copy is to remain
  log_fault(index, "gets an empty disk");
  cluster_.at(index).kill();
  cluster_.at(index).storage().overwrite({});
  cluster_.checks().on_overwritten(index);
}

void fault_injector::disturb_arbiter() {
  const auto fault = static_cast<simulated_arbiter::fault>(1 + cluster_.random().below(4));
  const bool is_for_all = cluster_.random().chance(1, 3);
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (!is_for_all && cluster_.random().chance(1, 2)) continue;
    log_fault(i, fmt::format("meets fault {} of the arbiter", static_cast<int>(fault)));
    cluster_.arbiter().set_fault(i, fault);
  }
  cluster_.clock().after(random_fault_length(), [this] { cluster_.arbiter().heal(); });
  // The hard case is a master that loses its slaves and the arbiter together.
  if (cluster_.random().chance(1, 2)) partition_network();
}

void fault_injector::lose_record() {
  cluster_.log().line(cluster_.clock().now(), "arbiter", "** loses the record");
  cluster_.arbiter().lose_record();
}

void fault_injector::take_or_restore_snapshot() {
  if (defect_ == sabotage::restore_keeps_disk_id) return;  // only the backup is to cause the loss
  const node_index index = random_node();
  const auto& current = cluster_.checks().durable_history(index);
  auto& snapshot = snapshots_[index];
  const auto old = snapshot ? grid::replication::decode_meta(snapshot->meta).value().history : grid::lineage::history{};
  if (!old.has_database() || old.terms.current() != current.terms.current()) {
    if (current.has_database()) snapshot = cluster_.at(index).storage().durable();
    return;
  }
  const auto record = cluster_.arbiter().record();
  if (!record || record->term != old.terms.current() || old.last >= record->acknowledged ||
      record->acknowledged < current.last) {
    return;
  }
  log_fault(index, "returns from a snapshot of its disk");
  if (cluster_.random().chance(1, 2)) kill_all();
  cluster_.at(index).kill();
  cluster_.at(index).storage().overwrite(*std::exchange(snapshot, std::nullopt));
  cluster_.checks().on_overwritten(index);
}

void fault_injector::clone_master() {
  const node_index from = desired_master();
  const node_index to = random_node();
  if (from == to) return;
  log_fault(to, fmt::format("gets a clone of the disk of {}", cluster_.at(from).name()));
  cluster_.at(to).kill();
  cluster_.at(to).storage().overwrite(cluster_.at(from).storage().durable());
  cluster_.checks().on_overwritten(to);
  cluster_.desired(to).options = {.role = role::master, .force = false, .copy_from = std::nullopt};
  // Cuts the clone off from all machines, because a master refuses to start if it finds another master.
  for (node_index i = 0; i < cluster_.size(); ++i) {
    cluster_.net().links().set_cut(to, i, /*cut=*/true);
    cluster_.net().links().set_cut(i, to, /*cut=*/true);
  }
}

}  // namespace muster::sim::replicas
