#include "muster/grid/registry/publisher.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "muster/grid/catalog/release.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::registry {
namespace {

/// The instances of the built-in service `consul`, by replica name.
std::map<std::string, service_instance> instances_of(const replica_list& list) {
  std::map<std::string, service_instance> out;
  for (const auto& replica : list.replicas) {
    const auto endpoints = ip_endpoints_of(replica.published.client.view());
    if (endpoints.empty()) continue;
    out[replica.published.name] = {"consul", static_cast<std::uint16_t>(endpoints.front().port),
                                   std::string{endpoints.front().host}, "consul"};
  }
  return out;
}

/// Whether this replica presents itself as the master, under the identity `Registry`. It must not if it knows of a
/// replica with newer data: `icegridadmin` would log in here, regardless of where the locator points.
bool is_shown_as_master(const replication::replica& replica) {
  return replica.own_role() == replication::role::master && !replica.better_replica();
}

catalog::encoded_proxy better_replica_of(const replication::replica& replica) {
  const auto& better = replica.better_replica();
  if (!better) return {};
  return decode_replica_endpoints(better->endpoints).value_or(replica_endpoints{}).published.client;
}

}  // namespace

publisher::publisher(std::string instance_name, replica_endpoints endpoints, const replication_driver& driver,
                     event_log& log, std::function<std::int64_t()> wall_clock_ms,
                     const config::service_settings& service_settings)
    : instance_name_{std::move(instance_name)},
      name_{endpoints.published.name},
      own_endpoints_{std::move(endpoints)},
      driver_{driver},
      log_{log},
      wall_clock_ms_{std::move(wall_clock_ms)},
      builtins_{std::make_shared<const locator::well_known>()},
      replicas_{std::make_shared<const replica_list>()},
      services_{wall_clock_ms_(), service_settings} {}

void publisher::start(observer on_published) {
  on_published_ = std::move(on_published);
  const auto& known_replicas = driver_.replica().known_replicas();
  // Guess which replica was the last master, because that is not stored. Begin with the replica that has the master's
  // default name, which is right unless there was a promotion.
  if (std::ranges::find(known_replicas, config::master_replica_name, &replication::replica_info::name) !=
      known_replicas.end()) {
    last_master_name_ = config::master_replica_name;
  }
  // Improve the guess of the last master: only a master announces a list of slaves. If several replicas have done so,
  // take the one whose announcement changed most recently, which comes last.
  for (const auto& known : known_replicas) {
    const bool was_master = !decode_replica_endpoints(known.endpoints).value_or(replica_endpoints{}).slaves.empty();
    if (was_master && driver_.replica().meta().last_role == replication::role::slave) last_master_name_ = known.name;
  }
  republish();
}

void publisher::republish() {
  const auto& replica = driver_.replica();
  auto state = std::make_shared<published_state>();
  state->view.state = driver_.machine().published();
  state->view.builtins = builtins_;
  state->view.activity = nodes_.activity;
  state->nodes = nodes_;
  state->replicas = replicas_;
  state->role = replica.own_role();
  state->is_serving = driver_.is_serving();
  state->accepts_changes = replica.accepts_changes();
  state->is_cut_off = replica.is_cut_off();
  state->is_outdated = replica.is_outdated();
  state->better_replica = better_replica_of(replica);
  update_members();
  state->members = members_;
  if (state->role == replication::role::master) {
    // A read-only master counts as the master. One that has stepped down, or may have been replaced, does not.
    if (state->accepts_changes || replica.current_phase() == replication::phase::read_only) state->master_name = name_;
  } else if (const auto master = replica.current_master()) {
    state->master_name = master->name;
  }
  if (!state->master_name.empty()) last_master_name_ = state->master_name;
  state->last_master_name = last_master_name_;
  state->phase = replica.current_phase();
  state->term = replica.history().terms.current();
  for (const auto& [term, first] : replica.history().terms.steps()) {
    if (term.is_begun_by_copy() || term.origin() == replication::term_origin::decision) {
      state->past.last_forced_term = term.number;
    }
  }
  state->serial = replica.history().last;
  state->past.is_lost = replica.meta().lost.has_value();
  state->past.is_just_restored = replica.is_just_restored();
  state->past.awaits_role = replica.has_database() && !replica.meta().last_role;
  state->past.awaits_founding = replica.awaits_founding();
  const auto last = current();
  state->past.is_unconfirmed =
      !last || (last->past.is_unconfirmed && last->term == state->term && replicas_->replicas.size() <= 1);
  state->trouble = replica.trouble();
  state->problems = tracker_.current();
  // Update the services immediately instead of at the end of the turn, so that a caller can read its own registration.
  if (state->is_serving) update_services(*state);
  state->services = services_.current();
  state->knows_services = knows_services_;
  state->cluster = cluster_;
  state->is_moving = move_trouble_.has_value();
  is_examined_ = false;
  problems_.log_new(state->view.state, log_);
  on_published_(*state);
  current_.store(std::move(state), std::memory_order_release);
}

void publisher::update_services(published_state& state) {
  services::view_inputs inputs{state.view.state, nodes_, cluster_ ? cluster_->offers : decltype(cluster_->offers){},
                               agents_, replica_instances_};
  if (kept_.add_to(inputs.stored, inputs.grid)) {
    state.view_with_kept =
        std::make_shared<const locator::view>(locator::view{inputs.stored, builtins_, inputs.grid.activity});
  }
  services_.update(std::move(inputs), wall_clock_ms_());
  for (const auto& entry : services_.poll_events()) log_.write(entry);
}

void publisher::update_members() {
  if (members_ && known_replicas_ == driver_.replica().known_replicas()) return;
  known_replicas_ = driver_.replica().known_replicas();
  std::vector<node_protocol::member> members{
      {{name_, own_endpoints_.published.internal}, own_endpoints_.published.client}};
  for (const auto& known : known_replicas_) {
    const auto endpoints = decode_replica_endpoints(known.endpoints);
    if (!endpoints || known.name == name_) continue;
    members.push_back({{known.name, endpoints->published.internal}, endpoints->published.client});
  }
  // Sort by name to get a stable order, because the replication core reorders its list with each change.
  std::ranges::sort(members, {}, [](const auto& one) { return one.address.name; });
  members_ = std::make_shared<const std::vector<node_protocol::member>>(std::move(members));
}

void publisher::republish_if_trouble_changed() {
  const auto& replica = driver_.replica();
  const auto state = current();
  const bool is_master = is_shown_as_master(replica);
  if (const auto* own = replicas_->find(name_); own != nullptr && own->published.is_master != is_master) {
    return set_replicas(replica_set_);
  }
  if (replica.is_outdated() != state->is_outdated || better_replica_of(replica) != state->better_replica ||
      replica.trouble() != state->trouble || replica.accepts_changes() != state->accepts_changes ||
      replica.is_cut_off() != state->is_cut_off) {
    republish();
  }
}

void publisher::show_stall(std::shared_ptr<const published_state> seen, const std::string& successor) {
  auto state = std::make_shared<published_state>(*seen);
  state->is_stalled = true;
  state->trouble = fmt::format("'{}' is stuck, probably in a write to its disk", name_);
  if (!successor.empty()) {
    if (successor == name_ || successor == seen->master_name) return;
    std::vector<locator::active_replica> replicas;
    for (const auto& replica : seen->replicas->replicas) {
      replicas.emplace_back(replica.published).is_master = replica.published.name == successor;
    }
    state->view.builtins = locator::well_known::make(instance_name_, name_, replicas, /*last_master=*/nullptr);
    state->role = replication::role::slave;
    state->phase = replication::phase::stepped_down;
    state->accepts_changes = false;
    state->is_outdated = true;
    state->view_with_kept.reset();
    if (const auto* master = seen->replicas->find(successor)) state->better_replica = master->published.client;
    state->master_name = state->last_master_name = successor;
    state->trouble += fmt::format(", and '{}' has taken over", successor);
  }
  constexpr auto kind = problems::kind::disk_failing;
  state->problems.set(
      catalog::ref<problems::problem>{new problems::problem{problems::problem::key_of(kind, "replica", name_),
                                                            {kind, "replica " + state->trouble},
                                                            "replica",
                                                            name_,
                                                            wall_clock_ms_()}});
  current_.compare_exchange_strong(seen, std::move(state));
}

result<void> publisher::check_all_run(catalog::release needed) const {
  if (needed == catalog::any_release) return {};
  for (const auto& replica : replica_views()) {
    if (replica.name == name_ || catalog::is_at_least(replica.condition.version, needed)) continue;
    return fail(errc::incompatible,
                "this change needs Muster {} on every replica; upgrade replica '{}', or stop it and use `muster "
                "replicas forget`",
                catalog::to_string(needed), replica.name);
  }
  return {};
}

void publisher::confirm_services() {
  if (knows_services_ || !driver_.is_serving()) return;
  for (const auto& node : nodes_.activity.nodes) {
    if (node.presence == locator::node_presence::awaited) return;
  }
  knows_services_ = true;
  republish();
}

void publisher::update_problems() {
  if (is_examined_) return;
  const auto state = current();
  // Leave out the applications until this replica serves. No node connects before then, so all their nodes would be
  // reported as down.
  problems::observed_state observed{state->is_serving ? state->view.state : catalog::state{},
                                    nodes_,
                                    examined_replicas(),
                                    state->services,
                                    lost_agents_,
                                    state->is_serving ? move_trouble_ : std::nullopt};
  for (const auto& entry : tracker_.update(std::move(observed), wall_clock_ms_())) log_.write(entry);
  if (!state->problems.is_same_as(tracker_.current())) republish();
  is_examined_ = true;
}

std::vector<problems::replica_view> publisher::replica_views() const {
  using enum problems::replica_presence;
  const auto state = current();
  std::vector<problems::replica_view> views{
      {.name = name_,
       .presence = state->phase == replication::phase::catching_up ? behind : active,
       .condition = own_endpoints_.condition,
       .driven_rollouts = own_endpoints_.driven_rollouts,
       .pauses_removal = own_endpoints_.pauses_removal,
       // A slave with a full disk disconnects from its master, so do not report that the master is gone.
       .lacks_master = state->master_name.empty() &&
                       !(state->role == replication::role::slave && driver_.replica().has_storage_trouble()),
       .trouble = driver_.replica().trouble(),
       .may_have_been_replaced = state->may_have_been_replaced(),
       .lost_address = lost_address_}};
  for (const auto& replica : replicas_->replicas) {
    if (replica.published.name == name_) continue;
    views.push_back(
        {replica.published.name, active, replica.condition, replica.driven_rollouts, replica.pauses_removal});
  }
  for (auto& view : views) {
    // Ignore the rollouts that replicas other than the master report. A former master may still report a rollout that
    // is waiting for a server.
    if (view.name != state->master_name) view.driven_rollouts.clear();
  }
  if (state->accepts_changes) add_inactive_replicas(views);
  return views;
}

std::vector<problems::replica_view> publisher::all_replicas() const {
  auto views = replica_views();
  const auto state = current();
  if (state->accepts_changes) return views;
  // Prefer the master's list of slaves to this slave's own, because this slave may have been down when an operator
  // retired a replica.
  const auto* master = replicas_->find(state->master_name);
  if (master == nullptr || master->slaves.empty()) add_inactive_replicas(views);
  const auto slaves =
      master != nullptr ? master->slaves : endpoints_of_last_master().value_or(replica_endpoints{}).slaves;
  for (const auto& [name, refusal] : slaves) {
    const bool is_known =
        refusal.empty() || std::ranges::count(known_replicas_, name, &replication::replica_info::name) != 0;
    if (is_known && std::ranges::count(views, name, &problems::replica_view::name) == 0) {
      views.push_back({name, problems::replica_presence::missing});
    }
  }
  return views;
}

void publisher::add_inactive_replicas(std::vector<problems::replica_view>& views) const {
  using enum problems::replica_presence;
  for (const auto& known : driver_.replica().known_replicas()) {
    if (std::ranges::count(views, known.name, &problems::replica_view::name) != 0) continue;
    const bool is_connected =
        std::ranges::count(driver_.replica().status().slaves, known.name, &replication::slave_status::name) != 0;
    const auto endpoints = decode_replica_endpoints(known.endpoints).value_or(replica_endpoints{});
    views.push_back({known.name, is_connected ? behind : missing, {.version = endpoints.condition.version}});
  }
}

std::vector<problems::replica_view> publisher::examined_replicas() const {
  using enum problems::replica_presence;
  auto views = replica_views();
  const auto view_of = [&](const std::string& name, problems::replica_presence if_unknown) -> auto& {
    const auto found = std::ranges::find(views, name, &problems::replica_view::name);
    return found != views.end() ? *found : views.emplace_back(problems::replica_view{name, if_unknown});
  };
  if (replicas_->find(last_master_name_) == nullptr) views.front().last_master = last_master_name_;
  if (current()->accepts_changes && current()->term.is_begun_by_copy() && replicas_->replicas.size() == 1) {
    for (auto& view : views) view.may_ignore_copy = true;
  }
  // If two replicas' data differs, both report it. A slave shows its master's report, so that all replicas agree.
  const auto* master = replicas_->find(current()->master_name);
  if (master != nullptr) {
    for (const auto& [name, refusal] : master->slaves)
      view_of(name, refusal.empty() ? missing : active).refusal = refusal;
    for (const auto& name : master->full_slaves) view_of(name, missing).is_full = true;
  }
  for (const auto& [name, text] : (master != nullptr ? *master : own_endpoints_).disputes) {
    view_of(name, active).dispute = text;
  }
  for (const auto& replica : replicas_->replicas) {
    view_of(replica.published.name, active).undecided_tail = replica.undecided_tail;
    view_of(replica.published.name, active).ignores_revocations =
        !own_endpoints_.revoked.empty() && replica.published.name != name_ &&
        !catalog::is_at_least(replica.condition.version, catalog::release_with::revocations);
  }
  return views;
}

void publisher::set_move_trouble(const std::string& trouble) {
  if (std::exchange(move_trouble_, trouble) != trouble) is_examined_ = false;
}

void publisher::set_lost_agents(const agents::lost_agents& lost) {
  if (lost.is_same_as(lost_agents_)) return;
  lost_agents_ = lost;
  is_examined_ = false;
}

void publisher::set_lost_address(const std::string& address) {
  lost_address_ = address;
  is_examined_ = false;
}

void publisher::set_endpoints(replica_endpoints endpoints) {
  own_endpoints_ = std::move(endpoints);
  members_.reset();
  set_replicas(replica_set_);
}

void publisher::set_nodes(const deployment::grid_state& nodes) {
  nodes_ = nodes;
  republish();
}

void publisher::set_cluster(std::shared_ptr<const services::cluster_state> cluster) {
  cluster_ = std::move(cluster);
  republish();
}

void publisher::set_agents(const catalog::named_map<catalog::hosted>& agents) {
  if (agents.is_same_as(agents_)) return;
  agents_ = agents;
  republish();
}

void publisher::set_replicas(std::shared_ptr<const replication::replica_set> replicas) {
  replica_set_ = std::move(replicas);
  auto list = std::make_shared<replica_list>();
  std::vector<locator::active_replica> active_replicas;
  for (std::size_t index = 0; replica_set_ && index < replica_set_->replicas.size(); ++index) {
    const auto& info = replica_set_->replicas[index];
    auto endpoints = decode_replica_endpoints(info.endpoints);
    if (!endpoints) {
      // Log and skip this replica. ("Card" in the event's name means a replica's encoded endpoints.)
      log_.write(event{severity::warning, "replica_card_unreadable"}
                     .with("replica", info.name)
                     .with("message",
                           "cannot read the endpoints that another replica has announced (check that it runs a "
                           "compatible version of Muster): " +
                               endpoints.error().message));
      continue;
    }
    endpoints->published.name = info.name;
    endpoints->published.is_master = index == 0 && replica_set_->master_first;
    active_replicas.push_back(endpoints->published);
    list->replicas.push_back(std::move(*endpoints));
  }
  // `replica_set_` may lack this replica or show its old endpoints. That happens before this replica meets a master,
  // before the master has sent a list with the new endpoints, and after this replica has stepped down as a master. So
  // this replica's entry always comes from `own_endpoints_`.
  const auto own_entry =
      std::ranges::find(active_replicas, own_endpoints_.published.name, &locator::active_replica::name);
  auto own_copy = own_endpoints_;
  own_copy.published.is_master = is_shown_as_master(driver_.replica());
  if (own_entry == active_replicas.end()) {
    active_replicas.push_back(own_copy.published);
    list->replicas.push_back(std::move(own_copy));
  } else {
    *own_entry = own_copy.published;
    list->replicas[static_cast<std::size_t>(own_entry - active_replicas.begin())] = std::move(own_copy);
  }
  replicas_ = std::move(list);
  replica_instances_ = instances_of(*replicas_);
  const auto last_master = endpoints_of_last_master();
  builtins_ = locator::well_known::make(instance_name_, name_, active_replicas,
                                        last_master ? &last_master->published : nullptr);
  republish();
}

std::optional<replica_endpoints> publisher::endpoints_of_last_master() const {
  const auto& known_replicas = driver_.replica().known_replicas();
  const auto found = std::ranges::find(known_replicas, last_master_name_, &replication::replica_info::name);
  if (found == known_replicas.end()) return std::nullopt;
  auto endpoints = decode_replica_endpoints(found->endpoints);
  return endpoints ? std::optional{*std::move(endpoints)} : std::nullopt;
}

}  // namespace muster::registry
