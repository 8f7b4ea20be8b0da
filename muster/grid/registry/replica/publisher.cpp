#include "muster/grid/registry/replica/publisher.hpp"

#include <utility>
#include <vector>

namespace muster::grid::registry {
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
bool is_shown_as_master(const replication::basic_status& core) {
  return core.role == replication::role::master && core.better_replica == nullptr;
}

catalog::encoded_proxy better_replica_of(const replication::basic_status& core) {
  return core.better_replica != nullptr ? client_endpoints_in(core.better_replica->report) : catalog::encoded_proxy{};
}

}  // namespace

publisher::publisher(options settings, ports dependencies)
    : instance_name_{std::move(settings.instance_name)},
      name_{settings.own_report.published.name},
      strand_{dependencies.strand},
      driver_{dependencies.driver},
      log_{dependencies.log},
      wall_clock_ms_{std::move(dependencies.wall_clock_ms)},
      directory_{std::move(settings.own_report)},
      builtins_{std::make_shared<const locator::well_known>()},
      services_{wall_clock_ms_(), settings.services} {
  if (settings.is_migrating) migration_problem_.emplace();
}

void publisher::start(observer on_published) {
  on_published_ = std::move(on_published);
  directory_.set_known(driver_.replica().meta().known_replicas);
  directory_.guess_last_master(/*was_slave=*/driver_.replica().meta().last_role == replication::role::slave);
  republish();
}

void publisher::republish() {
  const auto& replica = driver_.replica();
  const auto core = replica.basic_status();
  auto state = std::make_shared<published_state>();
  state->view.state = driver_.machine().published();
  state->view.builtins = builtins_;
  state->view.activity = nodes_.activity;
  state->nodes = nodes_;
  state->own_report = directory_.own();
  state->replicas = directory_.active();
  state->role = core.role;
  state->is_serving = driver_.is_serving();
  state->accepts_changes = core.accepts_changes;
  state->is_partitioned = core.is_partitioned;
  state->is_stale = core.is_stale;
  state->better_replica = better_replica_of(core);
  state->members = directory().members();
  if (state->role == replication::role::master) {
    // A read-only master counts as the master. One that has stepped down, or may have been replaced, does not.
    if (state->accepts_changes || core.phase == replication::phase::read_only) state->master_name = name_;
  } else if (core.master != nullptr) {
    state->master_name = core.master->name;
  }
  directory_.set_master(state->master_name);
  state->last_master_name = directory_.last_master_name();
  state->requires_token = directory_.requires_token();
  state->phase = core.phase;
  state->term = replica.history().terms.current();
  for (const auto& [term, first] : replica.history().terms.steps()) {
    if (term.is_begun_by_copy() || term.origin() == lineage::term_origin::decision) {
      state->origin.last_forced_term = term.number;
    }
  }
  state->serial = replica.history().last;
  state->origin.is_lost = replica.meta().lost.has_value();
  state->origin.is_just_restored = core.is_just_restored;
  state->origin.awaits_role = core.has_database && !replica.meta().last_role;
  state->origin.awaits_bootstrap = core.awaits_bootstrap;
  const auto last = current();
  state->origin.is_unconfirmed =
      !last || (last->origin.is_unconfirmed && last->term == state->term && state->replicas->replicas.size() <= 1);
  state->status_message = replica.health(strand_.now()).status_message;
  state->problems = tracker_.current();
  // Update the services immediately instead of at the end of the turn, so that a caller can read its own registration.
  if (state->is_serving) update_services(*state);
  state->services = services_.current();
  state->knows_services = knows_services_;
  state->cluster = cluster_;
  state->is_migrating = migration_problem_.has_value();
  is_examined_ = false;
  problems_.log_new(state->view.state, log_);
  on_published_(*state);
  current_.store(std::move(state), std::memory_order_release);
}

void publisher::update_services(published_state& state) {
  services::view_inputs inputs{state.view.state,
                               nodes_,
                               cluster_ ? cluster_->offers : decltype(cluster_->offers){},
                               agents_,
                               replica_instances_,
                               /*is_in_cluster=*/cluster_ != nullptr};
  if (kept_.add_to(inputs.stored, inputs.grid)) {
    state.view_with_kept =
        std::make_shared<const locator::view>(locator::view{inputs.stored, builtins_, inputs.grid.activity});
  }
  services_.update(std::move(inputs), wall_clock_ms_());
  for (const auto& entry : services_.poll_events()) log_.write(entry);
}

void publisher::republish_if_status_changed() {
  const auto& replica = driver_.replica();
  const auto core = replica.basic_status();
  const auto state = current();
  const bool is_master = is_shown_as_master(core);
  if (const auto* own = directory_.active()->find(name_); own != nullptr && own->published.is_master != is_master) {
    return republish_replicas();
  }
  if (core.is_stale != state->is_stale || better_replica_of(core) != state->better_replica ||
      replica.health(strand_.now()).status_message != state->status_message ||
      core.accepts_changes != state->accepts_changes || core.is_partitioned != state->is_partitioned) {
    republish();
  }
}

void publisher::show_stall(std::shared_ptr<const published_state> seen, const std::string& successor) {
  auto state = std::make_shared<published_state>(*seen);
  state->is_stalled = true;
  state->status_message = fmt::format("'{}' is stuck, probably in a write to its disk", name_);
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
    state->is_stale = true;
    state->view_with_kept.reset();
    if (const auto* master = seen->replicas->find(successor)) state->better_replica = master->published.client;
    state->master_name = state->last_master_name = successor;
    state->status_message += fmt::format(", and '{}' has taken over", successor);
  }
  constexpr auto kind = services::problems::kind::disk_failing;
  state->problems.set(catalog::ref<services::problems::problem>{
      new services::problems::problem{services::problems::problem::key_of(kind, "replica", name_),
                                      {kind, "replica " + state->status_message},
                                      "replica",
                                      name_,
                                      wall_clock_ms_()}});
  current_.compare_exchange_strong(seen, std::move(state));
}

const replica_directory& publisher::directory() {
  directory_.set_known(driver_.replica().meta().known_replicas);
  return directory_;
}

local_status publisher::local() {
  const auto& replica = driver_.replica();
  local_status out{replica.health(strand_.now()).status_message, replica.basic_status().has_storage_refusal,
                   lost_address_};
  if (!directory().has_inactive()) return out;
  for (const auto& slave : replica.status().slaves) out.connected_slaves.push_back(slave.name);
  return out;
}

void publisher::list_replicas(std::function<void(const replica_directory::views&, const replication::status&)> done) {
  if (const auto state = current(); state->is_stalled) {
    replication::status status;
    status.role = state->role;
    status.master_name = state->master_name;
    if (!state->term.is_none()) status.history.terms.begin(state->term, lineage::serial{1});
    return done({{.name = name_, .condition = state->own_report->condition}}, status);
  }
  strand_.post([this, done = std::move(done)] {
    done(directory_.listed_views(*current(), local()), driver_.replica().status());
  });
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
  services::problems::observed_state observed{state->is_serving ? state->view.state : catalog::state{},
                                              nodes_,
                                              directory_.examined_views(*state, local()),
                                              state->services,
                                              lost_agents_,
                                              state->is_serving ? migration_problem_ : std::nullopt};
  for (const auto& entry : tracker_.update(std::move(observed), wall_clock_ms_())) log_.write(entry);
  if (!state->problems.is_same_as(tracker_.current())) republish();
  is_examined_ = true;
}

void publisher::set_migration_problem(std::string migration_problem) {
  strand_.post([this, migration_problem = std::move(migration_problem)] {
    if (std::exchange(migration_problem_, migration_problem) != migration_problem) is_examined_ = false;
  });
}

void publisher::set_lost_agents(const services::agents::lost_agents& lost) {
  if (lost.is_same_as(lost_agents_)) return;
  lost_agents_ = lost;
  is_examined_ = false;
}

void publisher::set_lost_address(std::string address) {
  strand_.post([this, address = std::move(address)] {
    lost_address_ = address;
    is_examined_ = false;
  });
}

void publisher::set_report(replica_report own) {
  directory_.set_own(std::move(own));
  republish_replicas();
}

void publisher::set_nodes(const deployment::grid_state& nodes) {
  nodes_ = nodes;
  republish();
}

void publisher::set_cluster(std::shared_ptr<const services::cluster_state> cluster) {
  strand_.post([this, cluster = std::move(cluster)] {
    cluster_ = cluster;
    republish();
  });
}

void publisher::set_agents(const catalog::named_map<catalog::hosted>& agents) {
  if (agents.is_same_as(agents_)) return;
  agents_ = agents;
  republish();
}

void publisher::set_replicas(std::shared_ptr<const replication::replica_set> replicas) {
  replica_set_ = std::move(replicas);
  const bool is_master = is_shown_as_master(driver_.replica().basic_status());
  for (const auto& entry : directory_.update_active(replica_set_.get(), is_master)) log_.write(entry);
  std::vector<locator::active_replica> active;
  for (const auto& replica : directory_.active()->replicas) active.push_back(replica.published);
  replica_instances_ = instances_of(*directory_.active());
  const auto* last_master = directory().find_known(directory_.last_master_name());
  builtins_ = locator::well_known::make(instance_name_, name_, active,
                                        last_master != nullptr ? &last_master->published : nullptr);
  republish();
}

}  // namespace muster::grid::registry
