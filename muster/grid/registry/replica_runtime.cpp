#include "muster/grid/registry/replica_runtime.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/registry/clients/allocations.hpp"
#include "muster/grid/registry/replica/admit_change.hpp"
#include "muster/grid/registry/replica/replication_report.hpp"

namespace muster::grid::registry {
namespace {

bool ends_process(replication::event_kind kind) {
  return kind == replication::event_kind::start_refused || kind == replication::event_kind::storage_failed;
}

}  // namespace

replica_runtime::replica_runtime(const replica_runtime_options& options, const ports& dependencies, std::uint64_t seed)
    : name_{options.replication.name},
      strand_{dependencies.strand},
      peers_{dependencies.peers},
      listener_{dependencies.listener},
      on_services_changed_{dependencies.on_services_changed},
      on_other_database_{dependencies.on_other_database},
      audit_{dependencies.strand, dependencies.audit},
      exits_{audit_, dependencies.wall_clock_ms()},
      observers_{options.observer_queue_max,
                 {dependencies.strand, dependencies.log, dependencies.metrics,
                  [this](session::session_id id) { return sessions_.is_open(id); }}},
      metrics_{dependencies.metrics},
      driver_{{dependencies.strand, dependencies.store, dependencies.peers, dependencies.tails, dependencies.log,
               metrics_, dependencies.arbiter},
              options.replica_trace,
              seed},
      publisher_{{options.instance_name, options.own_report, options.services, options.nodes.is_migrating},
                 {dependencies.strand, driver_, dependencies.log, dependencies.wall_clock_ms}},
      nodes_{dependencies.strand,
             dependencies.log,
             dependencies.metrics,
             options.nodes,
             [this](const deployment::grid_state& grid) { publisher_.set_nodes(grid); },
             [this](const node::protocol::session_event& happened) { agents_.handle_session(happened); },
             [this](const deployment::node_update& update) { trust_.handle_node(update); }},
      sessions_{dependencies.strand, dependencies.metrics, options.sessions},
      allocations_{std::make_unique<allocations>(
          allocations::ports{dependencies.strand, current_, sessions_, nodes_, dependencies.metrics}, seed)},
      instances_{options.services,
                 {dependencies.strand, current_, audit_, dependencies.prober,
                  std::bind_front(&replica_runtime::propose_here, this),
                  std::bind_front(&replication_driver::barrier, &driver_), dependencies.wall_clock_ms, inspections_,
                  std::bind_front(&replica_runtime::do_replicas_run, this)}},
      starter_{dependencies.strand, current_, nodes_, dependencies.log},
      agents_{name_,
              options.services,
              options.arbiter_endpoints,
              options.nodes.session_timeout,
              dependencies.known_agents,
              {dependencies.strand, dependencies.log, publisher_, nodes_, starter_, dependencies.wall_clock_ms}},
      trust_{dependencies.trust,
             {dependencies.strand, dependencies.log, audit_, current_,
              std::bind_front(&registry::publisher::known_views, &publisher_), nodes_, agents_.tracker(),
              dependencies.wall_clock_ms}},
      registrar_{{name_, options.dynamic_registration, options.nodes.is_migrating},
                 {dependencies.strand, driver_, current_, nodes_, dependencies.peers, dependencies.log, audit_,
                  trust_.machines(), std::bind_front(&replica_runtime::propose_here, this)}},
      roles_{{dependencies.strand, driver_, publisher_, dependencies.peers, audit_,
              [this] { listener_.on_exit_required(/*reason=*/{}); }},
             options.nodes},
      accepts_deployments_{options.accepts_deployments} {}

replica_runtime::~replica_runtime() = default;

result<std::unique_ptr<replica_runtime>> replica_runtime::make(replica_runtime_options options,
                                                               const ports& dependencies, std::uint64_t seed) {
  options.own_report.published.name = options.replication.name;
  options.own_report.requires_token = options.services.requires_token;
  // Load the revocations now, so that the first message to the other replicas includes them.
  if (dependencies.trust.enforce) {
    options.own_report.revoked = trust::decode_revocations(dependencies.trust.revocations.content);
  }
  options.replication.report = encode(options.own_report);
  add_report_readers(options.replication);
  options.replication.has_arbiter = dependencies.arbiter != nullptr;
  options.nodes.replica_name = options.replication.name;
  std::unique_ptr<replica_runtime> instance{new replica_runtime{options, dependencies, seed}};
  options.replication.do_replicas_run = std::bind_front(&replica_runtime::do_replicas_run, instance.get());
  if (auto loaded = instance->load(options.replication); !loaded) return fail(std::move(loaded).error());
  return instance;
}

bool replica_runtime::do_replicas_run(release needed) {
  // Ask as a master, which includes the slaves that are down. Leave out the nodes.
  published_state without_nodes;
  without_nodes.accepts_changes = true;
  return publisher_.directory().check_all_run(needed, without_nodes).has_value();
}

result<void> replica_runtime::load(const replication::options& options) {
  replication_driver::hooks hooks{
      .on_state = [this](const catalog::state&) { publish_batch(); },
      .on_replica_set = [this](auto replicas) { publisher_.set_replicas(std::move(replicas)); },
      .on_event = [this](const replication::event& core_event) { handle_event(core_event); },
      .on_search =
          [this](auto& search) {
            search.forgotten_replicas = former_replicas(trust_.machines(), search.question.remembered);
          },
  };
  if (auto loaded = driver_.load(options, std::move(hooks)); !loaded) return loaded;
  if (driver_.replica().history().has_database()) stage_ = stage::starting_with_database;
  publisher_.start([this](const published_state& state) { observers_.handle_published(state); });
  return {};
}

void replica_runtime::start() {
  strand_.at_turn_end([this] { turn(); });
  strand_.post([] {});  // an empty task makes the strand call `turn` for the first time
}

void replica_runtime::stop(std::function<void()> done) {
  allocations_->stop();
  strand_.post([this, done = std::move(done)] {
    sessions_.close();
    nodes_.close();
    driver_.replica().handle_stop(strand_.now());
    turn();
    agents_.tracker().save();
    trust_.close();
    is_stopped_ = true;
    done();
  });
}

// --- After each batch of inputs (a turn of the strand), perform the effects that they have caused. ---

void replica_runtime::turn() {
  if (is_stopped_) {
    // A request that Ice dispatched before the stop can reach the strand after the stop. Answer it, because Ice waits
    // for the answer.
    driver_.answer_callers();
    nodes_.turn(current(), driver_.replica().history());
    observers_.turn();
    audit_.flush();
    return;
  }
  const auto now = strand_.now();
  driver_.tick(now);
  sessions_.tick(now);
  instances_.tick(now);
  driver_.perform_effects();
  sessions_.follow_tokens(current()->view.state.tokens());
  publisher_.republish_if_status_changed();
  follow_role();
  const bool starts_serving = stage_ != stage::serving && driver_.is_serving();
  if (starts_serving) {
    publisher_.republish();
    agents_.handle_serving(/*is_new_grid=*/current()->accepts_changes && stage_ == stage::starting_empty);
  }
  // Call `nodes_.turn` before `on_serving` admits clients. It records which nodes are expected to connect soon, so that
  // even the first request for such a node waits instead of failing.
  nodes_.turn(current(), driver_.replica().history());
  roles_.turn(now);
  allocations_->turn();
  follow_services();
  trust_.turn(now);
  publisher_.update_problems();
  reported_problems_.update(current()->problems, now);
  edit_report([&](replica_report& report) { describe_parts(report, now); });
  if (starts_serving) {
    stage_ = stage::serving;
    listener_.on_serving();
  }
  serve_observers();
  exits_.turn(current()->nodes.servers, current()->view.state, now);
  audit_.tick(now);
  strand_.wake_at(std::min({driver_.next_deadline(), sessions_.next_deadline(), nodes_.next_deadline(),
                            audit_.next_deadline(), exits_.next_deadline(), allocations_->next_deadline(),
                            instances_.monitor().next_deadline(), agents_.next_deadline(), roles_.next_deadline(),
                            trust_.next_deadline(), reported_problems_.next_deadline()}));
}

void replica_runtime::follow_role() {
  const auto& replica = driver_.replica();
  if (const auto database = replica.history().database; driver_.is_serving() && database != served_database_) {
    const auto former = std::exchange(served_database_, database);
    if (!former.is_none()) on_other_database_(former, database);
  }
  if (awaits_bootstrap_ != replica.basic_status().awaits_bootstrap) {
    awaits_bootstrap_ = !awaits_bootstrap_;
    listener_.on_awaits_bootstrap(awaits_bootstrap_);
    publisher_.republish();
  }
}

void replica_runtime::follow_services() {
  agents_.publish();
  if (!agents_.awaits_agents()) publisher_.confirm_services();
  agents_.serve();
  instances_.follow_state();
  const auto state = current();
  const auto index = state->knows_services ? state->services.index : 0;
  if (std::exchange(announced_index_, index) != index) on_services_changed_();
}

void replica_runtime::describe_parts(replica_report& report, instant now) {
  describe_replication(report, driver_, publisher_.directory(), now);
  report.pauses_removal = instances_.monitor().pauses_removal();
  report.known_agents = agents_.tracker().summary();
  report.revoked = trust_.revoked();
  report.problems = reported_problems_.selected();
}

void replica_runtime::serve_observers() {
  using deployment::observation::topic;
  observers_.turn();
  // Keep the state after each single change (a *step*) only while an observer is subscribed, because nothing else needs
  // it.
  const auto& feed = observers_.feed();
  driver_.machine().set_keeps_steps(feed.is_observed(topic::applications) || feed.is_observed(topic::adapters) ||
                                    feed.is_observed(topic::objects));
  nodes_.set_publishes_steps(feed.is_observed(topic::nodes));
}

void replica_runtime::publish_batch() {
  for (const auto& step : driver_.machine().steps()) observers_.handle_step(step);
  publisher_.republish();
}

void replica_runtime::handle_event(const replication::event& core_event) {
  if (ends_process(core_event.kind)) listener_.on_exit_required(core_event.message);
  if (core_event.kind == replication::event_kind::took_over) audit_.add({{}, "take_over", name_, core_event.message});
  // Republish the endpoints, because the identities of the registry's own objects depend on the role.
  if (core_event.kind == replication::event_kind::became_slave) publisher_.republish_replicas();
  publisher_.republish();
}

// --- Changes ---

void replica_runtime::propose(catalog::change change, change_done done) {
  auto shared_done = std::make_shared<change_done>(std::move(done));
  auto posted = strand_.try_post([this, change = std::move(change), shared_done]() mutable {
    propose_here(std::move(change), std::move(*shared_done));
  });
  if (!posted) (*shared_done)(fail(std::move(posted).error()));
}

void replica_runtime::propose_here(catalog::change change, change_done done) {
  const auto admitted = admit_change(change, *current(), accepts_deployments_);
  if (!admitted) return done(fail(admitted.error()));
  driver_.propose(change, std::move(done));
}

void replica_runtime::barrier(change_done done) {
  auto shared_done = std::make_shared<change_done>(std::move(done));
  const auto posted = strand_.try_post([this, shared_done] { driver_.barrier(std::move(*shared_done)); });
  if (!posted) (*shared_done)(fail(posted.error()));
}

// --- Replicas ---

void replica_runtime::describe(std::function<void(replication::status)> done) {
  strand_.post([this, done = std::move(done)] { done(driver_.replica().status()); });
}

void replica_runtime::edit_report(const std::function<void(replica_report&)>& edit) {
  const auto before = current()->own_report;
  auto report = *before;
  edit(report);
  if (report == *before) return;
  auto encoded = encode(report);
  publisher_.set_report(std::move(report));
  driver_.replica().handle_report(std::move(encoded), strand_.now());
  strand_.post([] {});  // causes a turn, which sends the report
}

void replica_runtime::set_condition(node::protocol::daemon_condition condition) {
  strand_.post([this, condition = std::move(condition)] {
    const bool begins_to_fail = condition.has_failing_disk() && !current()->own_report->condition.has_failing_disk();
    edit_report([&](replica_report& report) { report.condition = condition; });
    // Switch over now. Otherwise the master would keep its role until a write fails, which might never happen, because
    // load balancers stop sending it writes.
    if (begins_to_fail) roles_.hand_over(/*attempts=*/1, [](const auto&) {});
  });
}

void replica_runtime::with_replica(std::function<void(const replication::replica&)> use) {
  strand_.post([this, use = std::move(use)] { use(driver_.replica()); });
}

}  // namespace muster::grid::registry
