#include "muster/grid/registry/replica/replica_directory.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::registry {

using services::problems::replica_presence;
using services::problems::replica_view;

namespace {

services::problems::master_contact master_contact_of(const published_state& state, const local_status& local) {
  using enum services::problems::master_contact;
  // A slave with a full disk disconnects from its master, so do not report that the master is gone.
  if (!state.master_name.empty() || (state.role == replication::role::slave && local.has_storage_refusal)) {
    return present;
  }
  if (state.phase == replication::phase::stepped_down) return stepped_down;
  return state.phase == replication::phase::refused ? refused : lost;
}

}  // namespace

replica_directory::replica_directory(replica_report own) { set_own(std::move(own)); }

void replica_directory::set_own(replica_report own) {
  own_ = std::make_shared<const replica_report>(std::move(own));
  update_members();
}

void replica_directory::set_known(const std::vector<replication::replica_info>& known) {
  if (known == encoded_known_) return;
  encoded_known_ = known;
  known_.clear();
  for (const auto& one : known) known_.push_back({one.name, decode_replica_report(one.report)});
  update_members();
}

void replica_directory::update_members() {
  std::vector<node::protocol::member> members{{{name(), own_->published.internal}, own_->published.client}};
  for (const auto& [other, report] : known_) {
    if (report && other != name()) members.push_back({{other, report->published.internal}, report->published.client});
  }
  // Sort by name to get a stable order, because the replication core reorders its list with each change.
  std::ranges::sort(members, {}, [](const auto& one) { return one.address.name; });
  members_ = std::make_shared<const std::vector<node::protocol::member>>(std::move(members));
}

std::vector<event> replica_directory::update_active(const replication::replica_set* serving, bool is_master) {
  std::vector<event> warnings;
  std::vector<replica_report> reports;
  for (std::size_t index = 0; serving != nullptr && index < serving->replicas.size(); ++index) {
    const auto& info = serving->replicas[index];
    auto report = decode_replica_report(info.report);
    if (!report) {
      // "Card" in the event's name means a replica's report.
      warnings.push_back(event{severity::warning, "replica_card_unreadable"}
                             .with("replica", info.name)
                             .with("message",
                                   "cannot read the endpoints that another replica has announced (check that it runs a "
                                   "compatible version of Muster): " +
                                       report.error().message));
      continue;
    }
    report->published.name = info.name;
    report->published.is_master = index == 0 && serving->master_first;
    reports.push_back(*std::move(report));
  }
  // `serving` may lack this replica or show an old report of it. That happens before this replica meets a master,
  // before the master has sent a list with the new report, and after this replica has stepped down as a master.
  const auto listed = std::ranges::find(reports, name(), [](const auto& one) { return one.published.name; });
  auto& own = listed != reports.end() ? *listed : reports.emplace_back();
  own = *own_;
  own.published.is_master = is_master;
  active_ = std::make_shared<const replica_list>(replica_list{std::move(reports)});
  return warnings;
}

void replica_directory::guess_last_master(bool was_slave) {
  // Begin with the replica that has the master's default name, which is right unless there was a promotion.
  if (std::ranges::count(known_, daemon::master_replica_name, &known_replica::name) != 0) {
    last_master_name_ = daemon::master_replica_name;
  }
  // Only a master reports slaves. If several replicas have done so, take the latest report.
  for (const auto& [other, report] : known_) {
    if (was_slave && report && !report->slaves.empty()) last_master_name_ = other;
  }
}

void replica_directory::set_master(const std::string& name) {
  if (!name.empty()) last_master_name_ = name;
}

const replica_report* replica_directory::find_known(const std::string& name) const {
  const auto found = std::ranges::find(known_, name, &known_replica::name);
  return found != known_.end() && found->report ? &*found->report : nullptr;
}

bool replica_directory::has_inactive() const {
  return std::ranges::any_of(known_, [this](const auto& one) { return active_->find(one.name) == nullptr; });
}

bool replica_directory::requires_token() const {
  if (own_->requires_token || std::ranges::any_of(active_->replicas, &replica_report::requires_token)) return true;
  // The master's list of slaves shows whether a replica was retired while this one was down.
  const auto* master = active_->find(last_master_name_);
  if (master == nullptr) master = find_known(last_master_name_);
  return std::ranges::any_of(known_, [&](const known_replica& one) {
    if (!one.report || !one.report->requires_token || active_->find(one.name) != nullptr) return false;
    return master == nullptr || master == &*one.report || master->slaves.empty() || master->slaves.contains(one.name);
  });
}

result<void> replica_directory::check_all_run(release needed, const published_state& state) const {
  const auto refuse = [&](std::string_view kind, std::string_view other) {
    return fail(
        errc::incompatible,
        "this change needs Muster {0}.{1} on every machine; upgrade {2} '{3}', or stop it and use `muster {2}s forget`",
        needed.major, needed.minor, kind, other);
  };
  for (const auto& replica : active_views(state, /*local=*/{})) {
    if (replica.name != name() && parse_release(replica.condition.version) < needed) {
      return refuse("replica", replica.name);
    }
  }
  for (const auto& node : state.nodes.nodes) {
    if (parse_release(node.condition.daemon.version) < needed) return refuse("node", node.id());
  }
  return {};
}

replica_directory::views replica_directory::active_views(const published_state& state,
                                                         const local_status& local) const {
  const auto view_of = [&](const replica_report& report) {
    // Ignore the rollouts that replicas other than the master report. A former master may still report a rollout that
    // is waiting for a server.
    const bool is_master = report.published.name == state.master_name;
    return replica_view{.name = report.published.name,
                        .condition = report.condition,
                        .driven_rollouts = is_master ? report.updated_rows() : std::vector<std::uint64_t>{},
                        .pauses_removal = report.pauses_removal,
                        .is_active = true,
                        .is_master = is_master,
                        .refuses_changes = is_master && report.refuses_changes,
                        .active_slaves_min = report.active_slaves_min,
                        .settings = report.settings,
                        .unreachable = report.unreachable};
  };
  views out{view_of(*own_)};
  auto& own = out.front();
  if (state.phase == replication::phase::catching_up) own.presence = replica_presence::behind;
  own.master = master_contact_of(state, local);
  own.status_message = local.status_message;
  own.may_have_been_replaced = state.may_have_been_replaced();
  own.lost_address = local.lost_address;
  for (const auto& replica : active_->replicas) {
    if (replica.published.name != name()) out.push_back(view_of(replica));
  }
  if (state.accepts_changes) add_inactive(out, local);
  return out;
}

void replica_directory::add_inactive(views& listed, const local_status& local) const {
  for (const auto& [other, report] : known_) {
    if (std::ranges::count(listed, other, &replica_view::name) != 0) continue;
    const bool is_connected = std::ranges::count(local.connected_slaves, other) != 0;
    listed.push_back({other,
                      is_connected ? replica_presence::behind : replica_presence::missing,
                      {.version = report ? report->condition.version : ""}});
  }
}

replica_directory::views replica_directory::known_views(const published_state& state, const local_status& local) const {
  auto out = active_views(state, local);
  add_inactive(out, local);
  return out;
}

replica_directory::views replica_directory::listed_views(const published_state& state,
                                                         const local_status& local) const {
  auto out = active_views(state, local);
  if (state.accepts_changes) return out;
  // Prefer the master's list of slaves to this slave's own, because this slave may have been down when an operator
  // retired a replica.
  const auto* master = active_->find(state.master_name);
  if (master == nullptr || master->slaves.empty()) add_inactive(out, local);
  if (master == nullptr) master = find_known(last_master_name_);
  if (master == nullptr) return out;
  for (const auto& [slave, refusal] : master->slaves) {
    const bool is_known = refusal.empty() || std::ranges::count(known_, slave, &known_replica::name) != 0;
    if (is_known && std::ranges::count(out, slave, &replica_view::name) == 0) {
      out.push_back({slave, replica_presence::missing});
    }
  }
  return out;
}

replica_directory::views replica_directory::examined_views(const published_state& state,
                                                           const local_status& local) const {
  constexpr auto present = replica_presence::active;
  constexpr auto missing = replica_presence::missing;
  auto out = active_views(state, local);
  const auto view_of = [&](const std::string& other, replica_presence if_unknown) -> auto& {
    const auto found = std::ranges::find(out, other, &replica_view::name);
    return found != out.end() ? *found : out.emplace_back(replica_view{other, if_unknown});
  };
  if (active_->find(last_master_name_) == nullptr) out.front().last_master = last_master_name_;
  if (state.accepts_changes && state.term.is_begun_by_copy() && active_->replicas.size() == 1) {
    for (auto& view : out) view.may_ignore_copy = true;
  }
  // If two replicas' data differs, both report it. A slave shows its master's report, so that all replicas agree.
  const auto* master = active_->find(state.master_name);
  if (master != nullptr) {
    for (const auto& [slave, refusal] : master->slaves) {
      view_of(slave, refusal.empty() ? missing : present).refusal = refusal;
    }
    for (const auto& slave : master->full_slaves) view_of(slave, missing).is_full = true;
  }
  for (const auto& [other, text] : (master != nullptr ? *master : *own_).conflicts)
    view_of(other, present).conflict = text;
  for (const auto& replica : active_->replicas) {
    view_of(replica.published.name, present).undecided_tail = replica.undecided_tail;
  }
  return out;
}

}  // namespace muster::grid::registry
