#include "sim/grid/remedies.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

namespace muster::sim::grid {
namespace {

constexpr duration remedy_patience = seconds{20};

bool mentions(std::string_view text, std::string_view words) { return text.find(words) != std::string_view::npos; }

}  // namespace

void remedies::start() {
  run_.clock.after(seconds{2}, [this] { start(); });
  if (admin_.is_busy() || quiet_until_ == instant{}) quiet_until_ = run_.now() + remedy_patience;
  if (admin_.is_busy()) return;
  finish_own_work();
  if (run_.now() < quiet_until_) return;
  auto* master = admin_.find_master();
  for (auto* server : grid_.servers()) {
    const auto state = server->state();
    if (!state) continue;
    std::map<std::string_view, const problems::problem*> listed;
    for (const auto& shown : state->problems) listed[shown.id()] = &shown;
    for (const auto& [key, shown] : listed) {
      if (!follow(*shown, *server, master)) continue;
      run_.say("sim", "** has followed: {}", shown->message);
      quiet_until_ = run_.now() + remedy_patience / 2;
      return;
    }
  }
  if (master == nullptr) find_a_master();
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

bool remedies::follow(const problems::problem& shown, machine& reporter, machine* master) {
  using enum problems::kind;
  const auto found = std::ranges::find(grid_.agents(), shown.subject, &machine::name);
  if (found == grid_.agents().end()) return false;
  auto& subject = **found;
  if (shown.kind == replica_in_trouble || shown.kind == replica_refused || shown.kind == data_differs) {
    return !subject.is_retired && mend_replica(subject, shown.message, master);
  }
  if (shown.kind == revocation_missing) {
    std::istringstream command{shown.message.substr(shown.message.find("muster nodes revoke"))};
    std::string skipped, name;
    std::int64_t until_ms = 0;
    command >> skipped >> skipped >> skipped >> name >> skipped >> until_ms;
    admin_.revoke(reporter, name, until_ms);
    return true;
  }
  if (master == nullptr) return false;
  if (shown.kind == other_grid && mentions(shown.message, "restart it with --force")) {
    // Either the copy stays, or its data is replaced.
    const auto is_copy = [&](const machine* server) {
      return mentions(shown.message, fmt::format("because '{}' ", server->name()));
    };
    auto& copy = **std::ranges::find_if(grid_.servers(), is_copy);
    &copy == master ? admin_.restart_with_force(copy) : admin_.copy_master(copy);
  } else if (shown.kind == other_grid && mentions(shown.message, "nodes leave")) {
    // It names two remedies. The first is for a replica that the rest of the grid does not follow either.
    const auto differs = [&](machine* server) {
      return server->state() && server->state()->master_name != master->name();
    };
    const auto stranger = std::ranges::find_if(grid_.servers(), differs);
    stranger != grid_.servers().end() ? admin_.copy_master(**stranger) : admin_.leave_grid(subject);
  } else if (subject.is_retired && mentions(shown.message, "forget")) {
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
  if (master != nullptr && mentions(advice, fmt::format("Restart '{}' as a slave", master->name()))) {
    std::exchange(last_restarted_, master) != master ? admin_.restart(*master) : admin_.copy_master(replica);
  } else if (master != nullptr && master->state()->serial == replication::serial{0} &&
             mentions(advice, "has lost its data")) {
    admin_.copy_from(replica.name(), *master);
  } else if (mentions(advice, "as a slave") && replica.state() &&
             replica.state()->phase == replication::phase::stepped_down) {
    admin_.restart(replica);
  } else if (master != nullptr && master != &replica && mentions(advice, "--initdb-from-replica")) {
    admin_.copy_master(replica);
  } else if (master == nullptr && !run_.has_arbiter && replica.state() &&
             replica.state()->phase == replication::phase::stepped_down && mentions(advice, "--force")) {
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

}  // namespace muster::sim::grid
