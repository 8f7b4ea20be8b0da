#include "sim/replicas/recovery.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

#include "sim/faults.hpp"

namespace muster::sim::replicas {

using replication::phase;
using replication::role;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {
// A slave notices a silent master after master_silence_timeout, and waits at most retry_delay_max between two attempts
// to connect. `refusal_patience` is longer than both together, so it is enough for a cluster that needs no help. Each
// time it passes without convergence (one round), the simulated operator does what the replicas' error messages advise.
constexpr duration refusal_patience = seconds{15};
constexpr int rounds_max = 4;
constexpr duration change_bound = seconds{10};
}  // namespace

void recovery::run() {
  heal();
  master_ = choose_master();
  cluster_.on_refused_start([this](node_index index) { refused_start(index); });
  cluster_.log().line(cluster_.clock().now(), "sim", "** all faults end; the operator chooses {} as master",
                      cluster_.at(master_).name());
  assign_roles();
  for (int round = 0; !wait_until([this] { return converged(); }, refusal_patience); ++round) {
    if (!cluster_.checks().violation().empty()) return;
    if (round == rounds_max) {
      cluster_.checks().on_violation(fmt::format("the cluster has not converged: {}", describe_all()));
      return;
    }
    follow_refusal_advice();
  }
  check_change_goes_through();
}

void recovery::heal() {
  cluster_.net().links().heal_all();
  cluster_.net().always_report_disconnects();
  cluster_.net().links().set_quality({});
  for (node_index i = 0; i < cluster_.size(); ++i) {
    cluster_.at(i).storage().set_fault(disk::fault::none);
    cluster_.at(i).set_commit_time(milliseconds{1});
    cluster_.at(i).set_files_fail(false);
    cluster_.at(i).resume();
  }
}

node_index recovery::choose_master() {
  const auto standing = [this](node_index i) {
    const auto& held = cluster_.checks().durable_history(i);
    const bool serves = cluster_.at(i).is_running() && cluster_.at(i).replica()->accepts_changes();
    return std::tuple{held.has_copy() && cluster_.checks().holds_all_answered(i), held.terms.current().number, serves,
                      held.acknowledged, held.last};
  };
  node_index best = 0;
  for (node_index i = 1; i < cluster_.size(); ++i) {
    if (standing(i) > standing(best)) best = i;
  }
  return best;
}

void recovery::assign_roles() {
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const role wanted = i == master_ ? role::master : role::slave;
    cluster_.desired(i) = {.options = {.role = wanted, .force = false, .copy_from = std::nullopt}, .restarts = true};
    if (!cluster_.at(i).is_running()) {
      cluster_.start_later(i, i == master_ ? milliseconds{1} : milliseconds{50});
    } else if (cluster_.at(i).options().role != wanted ||
               cluster_.at(i).replica()->current_phase() == phase::stepped_down) {
      cluster_.at(i).stop();  // It restarts in the intended role.
    }
  }
}

void recovery::refused_start(node_index index) {
  if (index != master_ || ++forced_ > 3) return;
  // The operator has chosen this master, even if other replicas have more changes.
  cluster_.desired(index).options.force = true;
}

template <typename Condition>
bool recovery::wait_until(Condition holds, duration bound) {
  return step_until(cluster_, holds, bound, milliseconds{20});
}

bool recovery::knows_all(node_index index) {
  const auto& known = cluster_.checks().known_replicas(index);
  if (!known.master_first || known.replicas.size() != cluster_.size() ||
      known.replicas.front().name != cluster_.at(master_).name()) {
    return false;
  }
  return std::ranges::all_of(known.replicas, [this](const replication::replica_info& listed) {
    const auto at = node_of_endpoints(listed.endpoints);
    return at && listed.endpoints == endpoints_of(*at, cluster_.at(*at).endpoints_version());
  });
}

bool recovery::converged() {
  const auto* master = cluster_.at(master_).replica();
  if (master == nullptr || !master->accepts_changes()) return false;
  const auto& held = master->history();
  std::size_t active = 0;
  for (const auto& slave : master->status().slaves) active += slave.active ? 1U : 0U;
  if (active + 1 != cluster_.size()) return false;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica == nullptr) return false;
    if (i != master_ && replica->current_phase() != phase::active) return false;
    if (!knows_all(i)) return false;
    const auto& own_history = replica->history();
    if (own_history.database != held.database || own_history.last != held.last ||
        own_history.terms.term_of(own_history.last) != held.terms.term_of(held.last)) {
      return false;
    }
  }
  return true;
}

void recovery::follow_refusal_advice() {
  if (const auto* replica = cluster_.at(master_).replica();
      replica != nullptr && replica->current_phase() == phase::stepped_down) {
    cluster_.log().line(cluster_.clock().now(), cluster_.at(master_).name(),
                        "** has stepped down and is forced to be the master");
    cluster_.desired(master_).options.force = true;
    cluster_.at(master_).stop();
  }
  for (node_index i = 0; i < cluster_.size(); ++i) {
    if (i == master_) continue;
    const auto* replica = cluster_.at(i).replica();
    const bool refused = replica == nullptr || replica->current_phase() == phase::refused ||
                         replica->current_phase() == phase::start_refused;
    if (!refused || !cluster_.checks().may_be_refused(i, master_)) continue;
    cluster_.log().line(cluster_.clock().now(), cluster_.at(i).name(),
                        "** is refused, as expected, and becomes a copy");
    cluster_.desired(i).options.copy_from = cluster_.at(master_).name();
    if (replica != nullptr) cluster_.at(i).stop();
  }
}

void recovery::check_change_goes_through() {
  // Try several calls, because the catalog itself may refuse a random change.
  std::vector<ticket> tickets;
  const auto one_succeeded = [&] {
    for (const ticket id : tickets) {
      if (cluster_.succeeded(id)) return true;
    }
    return false;
  };
  for (int attempt = 0; attempt < 40; ++attempt) {
    // A commit that began before the disk was repaired can still fail and end the master's process, which restarts.
    if (cluster_.at(master_).is_running()) tickets.push_back(cluster_.call(master_));
    if (wait_until(one_succeeded, change_bound / 40)) break;
    if (!cluster_.checks().violation().empty()) return;
  }
  if (!one_succeeded()) {
    cluster_.checks().on_violation(fmt::format("no change succeeds after all faults have ended: {}", describe_all()));
    return;
  }
  if (!wait_until([this] { return converged(); }, change_bound) && cluster_.checks().violation().empty()) {
    cluster_.checks().on_violation(
        fmt::format("the cluster does not converge again after a change: {}", describe_all()));
  }
}

std::string recovery::describe_all() {
  std::string out;
  for (node_index i = 0; i < cluster_.size(); ++i) {
    const auto* replica = cluster_.at(i).replica();
    if (replica == nullptr) {
      out += fmt::format("{} is down; ", cluster_.at(i).name());
      continue;
    }
    const auto status = replica->status();
    std::size_t active = 0;
    for (const auto& slave : status.slaves) active += slave.active ? 1U : 0U;
    out += fmt::format("{} {} {} at {} of term {}, {} of {} slaves active{}{}; ", cluster_.at(i).name(),
                       to_string(status.role), to_string(status.phase), status.history.last,
                       status.history.terms.current(), active, status.slaves.size(), status.trouble.empty() ? "" : ": ",
                       status.trouble);
  }
  return out;
}

}  // namespace muster::sim::replicas
