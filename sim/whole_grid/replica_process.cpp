#include "sim/whole_grid/replica_process.hpp"

#include "muster/grid/registry/replica/replication_options.hpp"
#include "muster/grid/registry/replica/replication_report.hpp"

namespace muster::sim::whole_grid {
namespace {

/// Those of `muster agent --server`.
grid::daemon::registry_settings settings_of(const surroundings& around, const std::string& name,
                                            const start_options& start) {
  const bool is_first_server = around.machine == 0 && !around.run.has_same_lines;
  config::property_map properties{
      {"IceGrid.Registry.ReplicaName", name},
      {"IceGrid.Registry.LMDB.Path", "registry"},
      {"IceGrid.Registry.Client.Endpoints", "tcp -p 4061"},
      {"IceGrid.Registry.Server.Endpoints", "tcp -p 4062"},
      {"IceGrid.Registry.Internal.Endpoints", "tcp -p 4063"},
      {"Ice.Default.Locator", "IceGrid/Locator:tcp -h a -p 4061"},
      {"IceGrid.Registry.NodeSessionTimeout", "10"},
      {"Muster.Registry.Agents", "1"},
      {"Muster.Registry.FirstTokenFile", "admin-token"},
      {"Muster.Registry.FirstRole", is_first_server || start.force || start.takes_role ? "master" : "slave"}};
  if (around.run.is_plain && !start.force) properties.erase("Muster.Registry.FirstRole");
  if (around.run.has_arbiter) {
    properties.insert({{"Muster.Registry.Arbiter", "etcd"}, {"Muster.Registry.Arbiter.Endpoints", "http://etcd:2379"}});
  }
  for (const auto& [property, value] : around.properties) properties[property] = value;
  std::erase_if(properties, [](const auto& property) { return property.second.empty(); });
  auto parsed = grid::daemon::read_registry_settings(
      properties, {.force = start.force, .initialise_from_replica = start.initdb_from_replica});
  MUSTER_INVARIANT(parsed.has_value(), "the simulated administrator gives valid options");
  if (start.takes_role) parsed->settings.first_role.clear();
  return parsed->settings;
}

}  // namespace

replica_process::replica_process(const surroundings& around, const std::string& name, const start_options& start,
                                 callbacks handlers)
    : around_{around},
      handlers_{std::move(handlers)},
      settings_{settings_of(around, name, start)},
      // The advice to copy a replica says to name it in the locator.
      links_{around.run, around.net, strand_, around.machine,
             start.initdb_from_replica ? std::vector<node_index>{0, 1, 2} : around.locator} {
  auto& run = around_.run;
  store_.live_copy = around_.disk.database.content;
  auto replication = grid::registry::to_replication_options(settings_);
  if (start.takes_role) replication.role = grid::replication::role::master;
  replication.locators = links_.configured_locators();
  arbiter::port* const port = settings_.arbiter.kind.empty() ? nullptr : this;
  const auto address = proxy_of(around_.machine);
  const auto wall_clock_ms = std::bind_front(&run_state::wall_clock_ms, &run);
  grid::registry::replica_report report;
  report.published = {.client = address, .internal = address};
  report.host = machine_names.at(around_.machine);
  report.condition.version = "0.9.0";
  if (run.defect != sabotage::hides_settings) report = grid::registry::with_settings(std::move(report), settings_);
  if (run.defect == sabotage::invents_settings) report.settings["Muster.Registry.Services.Datacenter"] = name;
  runtime_ =
      grid::registry::replica_runtime::make({.instance_name = settings_.instance_name,
                                             .own_report = report,
                                             .replication = std::move(replication),
                                             .sessions = {},
                                             .nodes = {.session_timeout = settings_.sessions.node_session_timeout},
                                             .services = settings_.services,
                                             .accepts_deployments = settings_.accepts_deployments},
                                            {.strand = strand_,
                                             .store = *this,
                                             .peers = links_,
                                             .tails = *this,
                                             .log = around_.log,
                                             .metrics = metrics_,
                                             .listener = *this,
                                             .wall_clock_ms = wall_clock_ms,
                                             .arbiter = port,
                                             .known_agents = keep(&database::known_agents),
                                             .trust = trust_ports(),
                                             .on_other_database = strand_.guarded(handlers_.on_other_database)},
                                            run.random())
          .value();
  administration_ = std::make_shared<grid::registry::administration>(
      settings_, grid::registry::administration::ports{.runtime = *runtime_,
                                                       .log = around_.log,
                                                       .wall_clock_ms = wall_clock_ms,
                                                       .make_uuid = [&run] { return uuid::random(run.random).str(); },
                                                       .read_templates = {}});
  strand_.observe_turns(handlers_.on_published);
  links_.open(*runtime_);
  runtime_->start();
  if (run.defect != sabotage::forgets_rollouts) administration_->rollouts().take_over();
  stall_watch_.emplace(*runtime_, port);
  keep_watching();
}

grid::registry::state_store replica_process::keep(bytes database::* file) {
  const auto save = [this, file](const bytes& content) {
    return write().transform([&] { around_.disk.database.*file = content; });
  };
  return {around_.disk.database.*file, save};
}

grid::registry::trust_ports replica_process::trust_ports() {
  grid::registry::trust_ports out{keep(&database::machines), keep(&database::revocations),
                                  grid::trust::decode_revocations(around_.disk.node.revocations)};
  if (around_.run.defect == sabotage::loses_revocations) out.revocations = {};
  if (around_.run.has_roles) out.enforce = std::bind_front(&replica_links::enforce, &links_);
  return out;
}

void replica_process::keep_watching() {
  if (around_.run.defect == sabotage::ignores_disks) return;
  stall_watch_->look(strand_.now());
  runtime_->set_condition(probe_.look(around_.disk, around_.run.now()));
  if (around_.run.probes_ports) probe_ports();
  strand_.after(seconds{1}, [this] { keep_watching(); });
}

void replica_process::probe_ports() {
  constexpr duration report_delay = seconds{16};  // the interval, two timeouts and the pause between them
  const auto state = runtime_->current();
  const auto before = std::exchange(unreachable_since_, {});
  std::map<std::string, std::string> found;
  for (const auto& other : state->replicas->replicas) {
    const auto& name = other.published.name;
    const auto target = machine_at(other.published.internal);
    const auto is_open = [&](network::port which) { return around_.net.can_call(around_.machine, target, which); };
    if (is_open(network::port::client) && is_open(network::port::server) && is_open(network::port::internal)) continue;
    const auto since = unreachable_since_[name] = before.contains(name) ? before.at(name) : around_.run.now();
    if (around_.run.now() - since >= report_delay) found[name] = machine_names.at(target);
  }
  strand_.post(
      [this, found] { runtime_->edit_report([&](grid::registry::replica_report& own) { own.unreachable = found; }); });
}

void replica_process::stop(const std::function<void()>& done) {
  runtime_->roles().hand_over(/*attempts=*/2, [this, done](const result<void>&) { runtime_->stop(done); });
}

void replica_process::halt() {
  strand_.stop();
  links_.close_all();
}

void replica_process::on_exit_required(std::string reason) {
  strand_.after(milliseconds{1}, [this, reason = std::move(reason)] { handlers_.on_failure(reason); });
}

result<void> replica_process::write() {
  while (around_.disk.state == disk_state::hanging && !strand_.has_stopped() && around_.run.step()) {
  }
  if (strand_.has_stopped() || around_.run.is_over) return fail(errc::io_error, "the process has ended");
  return around_.disk.write();
}

result<void> replica_process::commit(grid::replication::commit&& step) {
  auto outcome = write();
  // A failed sync may have reached the disk.
  const bool is_written =
      outcome || (outcome.error().code == errc::io_error && !strand_.has_stopped() && around_.run.random.chance(1, 2));
  store_.commit_error = is_written ? std::nullopt : std::optional{outcome.error()};
  if (store_.commit(std::move(step))) around_.disk.database.content = store_.live_copy;
  return outcome;
}

result<std::string> replica_process::save(const grid::replication::save_tail& tail) {
  return write().transform([&] {
    if (tail.needs_decision) around_.disk.database.undecided_tails.push_back(tail.suggested_name);
    return tail.suggested_name;
  });
}

void replica_process::call_arbiter(arbiter::request request, const answer& done) {
  if (strand_.has_stopped()) return;
  auto& called = around_.properties.contains("Muster.Registry.Arbiter.Key") ? around_.other_record : around_.arbiter;
  called.call({.index = around_.machine, .listing = {}}, std::move(request), strand_.guarded(done));
}

}  // namespace muster::sim::whole_grid
