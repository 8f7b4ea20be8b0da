#include "sim/whole_grid/remedies.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "sim/whole_grid/decisions.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr duration remedy_timeout = seconds{20};
constexpr duration unaided_healing_time = seconds{120};

bool mentions(std::string_view text, std::string_view words) { return text.find(words) != std::string_view::npos; }

}  // namespace

void remedies::start() {
  run_.clock.after(seconds{2}, [this] { start(); });
  if (admin_.is_busy() || quiet_until_ == instant{}) quiet_until_ = run_.now() + remedy_timeout;
  if (admin_.is_busy()) return;
  finish_own_work();
  look_for_decision();
  if (run_.now() < quiet_until_) return;
  auto* master = admin_.find_master();
  if (rename_former_master(master)) return;
  for (auto* server : grid_.servers()) {
    const auto state = server->state();
    if (!state) continue;
    std::map<std::string_view, const grid::services::problems::problem*> listed;
    for (const auto& shown : state->problems) listed[shown.id()] = &shown;
    for (const auto& [key, shown] : listed) {
      if (!follow(*shown, *server, master)) continue;
      run_.say("sim", "** has followed: {}", shown->message_with_secrets());
      quiet_until_ = run_.now() + remedy_timeout / 2;
      return;
    }
  }
  if (master == nullptr && may_decide("there is no master")) find_a_master();
}

void remedies::look_for_decision() {
  if (!decision_.empty()) return;
  if (latest_master_ == nullptr) heals_by_ = run_.now() + unaided_healing_time;
  // A takeover, or a promotion that was under way, may still move the role. But the grid must not lose it.
  if (const auto* latest = find_latest_master(grid_)) latest_master_ = latest;
  decision_ = latest_master_ != nullptr ? find_conflict(grid_, ledger_, *latest_master_) : "the latest master is gone";
  if (!decision_.empty()) run_.say("sim", "** an operator may decide, because {}", decision_);
}

bool remedies::may_decide(std::string_view advice) {
  if (decision_.empty() && run_.now() >= heals_by_) run_.report_violation("the grid needs an operator: {}", advice);
  return !decision_.empty();
}

bool remedies::rename_former_master(const machine* master) {
  for (auto* server : grid_.servers()) {
    if (server == master || server->replica_name == server->name()) continue;
    const bool has_namesake = std::ranges::count(grid_.servers(), server->replica_name, &machine::replica_name) > 1;
    if ((server->failure().empty() && !has_namesake) || !may_decide(server->failure())) continue;
    admin_.restart_under_own_name(*server);
    return true;
  }
  return false;
}

void remedies::finish_own_work() {
  for (auto* one : grid_.agents()) {
    if (one->is_retired) continue;
    if (!one->is_enabled()) one->start();
    if (ledger_.is_drained.at(one->index()) != false && run_.random.chance(1, 2)) {
      admin_.drain(grid_.any_server(), one->index(), /*is_drained=*/false);
    }
  }
}

// docs/guide/recovery.md: promote a slave. If all refuse, force one, the furthest first. Or restore a backup.
void remedies::find_a_master() {
  std::vector<machine*> candidates;
  std::ranges::copy_if(grid_.servers(), std::back_inserter(candidates),
                       [](const machine* server) { return server->state() && server->state()->is_serving; });
  quiet_until_ = run_.now() + seconds{8};
  if (candidates.empty()) {
    auto& server = **std::ranges::find(grid_.servers(), false, &machine::is_retired);
    return admin_.restore(server);
  }
  std::ranges::stable_sort(candidates, std::greater{}, [](const machine* server) {
    return std::pair{server->state()->term.number, server->state()->serial};
  });
  const auto round = failed_promotions_ / (candidates.size() + 1);
  const auto attempt = failed_promotions_++ % (candidates.size() + 1);
  const bool force = attempt == candidates.size();
  if (force && !mentions(last_refusal_, "--force") && !mentions(last_refusal_, "delete the record")) return;
  if (force && mentions(last_refusal_, "delete the record")) grid_.arbiter.lose_record();
  const auto chosen = round % candidates.size();
  admin_.promote(*candidates[force ? chosen : attempt], force, [=, this](const std::string& refusal) {
    // A forced promotion can reveal what the refusal of an ordinary one has hidden.
    const bool is_hidden = mentions(last_refusal_, "delete the record") && mentions(refusal, "--force");
    if (force || (attempt == chosen && !is_hidden)) last_refusal_ = refusal;
  });
}

bool remedies::follow(const grid::services::problems::problem& shown, machine& reporter, machine* master) {
  using enum grid::services::problems::kind;
  const auto found = std::ranges::find(grid_.agents(), shown.subject, [&](const machine* one) {
    return shown.subject_type == "replica" ? one->replica_name : one->name();
  });
  if (found == grid_.agents().end()) {
    if (shown.kind != slave_missing || master == nullptr) return false;
    admin_.forget_name(*master, shown.subject);
    return true;
  }
  auto& subject = **found;
  if (shown.kind == replica_in_trouble || shown.kind == replica_refused || shown.kind == data_differs) {
    return !subject.is_retired && may_decide(shown.summary) && mend_replica(subject, shown.summary, master);
  }
  if (shown.kind == changes_set_aside) return !std::exchange(subject.disk.database.undecided_tails, {}).empty();
  if (shown.kind == revocation_missing) {
    std::istringstream command{shown.summary.substr(shown.summary.find("muster nodes revoke"))};
    std::string skipped, name;
    std::int64_t until_ms = 0;
    command >> skipped >> skipped >> skipped >> name >> skipped >> until_ms;
    admin_.revoke(reporter, name, until_ms);
    return true;
  }
  if (master == nullptr || (shown.kind == other_grid && !may_decide(shown.summary))) return false;
  if (shown.kind == other_grid && mentions(shown.summary, "restart it with --force")) {
    // Either the copy stays, or its data is replaced.
    const auto is_copy = [&](const machine* server) {
      return mentions(shown.summary, fmt::format("because '{}' ", server->replica_name));
    };
    const auto copy = std::ranges::find_if(grid_.servers(), is_copy);
    if (copy == grid_.servers().end()) return false;  // it has been renamed
    *copy == master ? admin_.restart_with_force(**copy) : admin_.copy_master(**copy);
  } else if (shown.kind == other_grid && mentions(shown.summary, "nodes leave")) {
    // It names two remedies. The first is for a replica that the rest of the grid does not follow either.
    const auto differs = [&](machine* server) {
      return server->state() && server->state()->master_name != master->replica_name;
    };
    const auto foreign_replica = std::ranges::find_if(grid_.servers(), differs);
    foreign_replica != grid_.servers().end() ? admin_.copy_master(**foreign_replica) : admin_.leave_grid(subject);
  } else if (subject.is_retired && (shown.kind == slave_missing || mentions(shown.summary, "forget"))) {
    admin_.forget(*master, subject);
  } else if (&reporter == master && (subject.is_retired ? shown.kind == node_down || shown.kind == node_never_connected
                                                        : shown.kind == servers_kept)) {
    deploy_again(*master, subject);
  } else {
    return false;
  }
  return true;
}

bool remedies::mend_replica(machine& replica, std::string_view advice, machine* master) {
  if (master != nullptr && mentions(advice, "has lost its data") && !mentions(advice, "replicas rejoin")) {
    admin_.copy_from(replica.replica_name, *master);
  } else if (master != nullptr && master != &replica &&
             (mentions(advice, "replicas rejoin") || mentions(advice, "--initdb-from-replica"))) {
    admin_.copy_master(replica);
  } else if (master == nullptr && !run_.has_arbiter && replica.state() &&
             replica.state()->phase == grid::replication::phase::stepped_down && mentions(advice, "--force")) {
    admin_.restart_with_force(replica);
  } else {
    return false;
  }
  return true;
}

void remedies::deploy_again(machine& master, const machine& one) {
  for (auto [application, wanted] : std::map{ledger_.applications}) {
    const auto id = program{application, one.index()}.id();
    const auto running = version_in(one.host.running(), id);
    if (running == version_in(master.disk.database.programs, id)) continue;
    if (one.is_retired) wanted.erase(one.index());
    if (running != 0) wanted.try_emplace(one.index(), ++ledger_.last_version);
    admin_.deploy(master, application, wanted);
  }
}

}  // namespace muster::sim::whole_grid
