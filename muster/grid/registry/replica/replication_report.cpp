#include "muster/grid/registry/replica/replication_report.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/services/problems/promises.hpp"

namespace muster::grid::registry {
namespace {

/// Returns a replica's client endpoints, or its internal endpoints if it has no client endpoints yet.
std::string format_endpoints(byte_view encoded) {
  const auto report = decode_replica_report(encoded);
  if (!report) return {};
  const auto& published = report->published;
  return catalog::endpoints_text((published.client.is_null() ? published.internal : published.client).view());
}

std::string read_version(byte_view encoded) {
  return decode_replica_report(encoded).value_or(replica_report{}).condition.version;
}

bool is_short_of_room(byte_view encoded) {
  const auto report = decode_replica_report(encoded);
  return report && report->condition.disk.fault != node::protocol::disk_fault::none;
}

/// The problems are read only from the reports of active replicas. Storing them would make a replica write to its disk
/// because another one has noticed that this disk fails.
bool is_transient_change(byte_view encoded_before, byte_view encoded_after) {
  auto before = decode_replica_report(encoded_before);
  const auto after = decode_replica_report(encoded_after);
  if (!before || !after) return false;
  before->problems = after->problems;
  return *before == *after;
}

}  // namespace

void add_report_readers(replication::options& options) {
  options.format_endpoints = format_endpoints;
  options.is_short_of_room = is_short_of_room;
  options.read_version = read_version;
  options.is_transient_change = is_transient_change;
}

replica_report with_settings(replica_report report, const daemon::registry_settings& settings) {
  const auto flag = [](bool is_set) { return is_set ? "1" : "0"; };
  report.settings = {{services::problems::arbiter_setting, settings.arbiter.kind},
                     {"IceGrid.Registry.DynamicRegistration", flag(settings.dynamic_registration)},
                     {"Muster.Registry.Agents", flag(settings.services.accepts_agents)},
                     {"Muster.Registry.Deployments", flag(settings.accepts_deployments)},
                     {"Muster.Registry.Services.Datacenter", settings.services.datacenter},
                     {"Muster.Registry.Services.Exclusive", flag(settings.services.is_exclusive)}};
  if (!settings.arbiter.kind.empty()) {
    report.settings["Muster.Registry.TakeoverTimeout"] = std::to_string(settings.replication.takeover_timeout.count());
  }
  report.active_slaves_min = settings.replication.active_slaves_min;
  return report;
}

void describe_replication(replica_report& report, const replication_driver& driver, const replica_directory& replicas,
                          instant now) {
  const auto core = driver.replica().basic_status();
  auto health = driver.replica().health(now);
  report.refuses_changes =
      core.phase == replication::phase::serving && (!health.can_acknowledge || report.condition.has_failing_disk());
  report.conflicts = std::move(health.open_conflicts);
  report.undecided_tail = driver.undecided_tail();
  report.slaves.clear();
  report.full_slaves.clear();
  const auto& own_name = report.published.name;
  if (core.role == replication::role::slave && core.has_storage_refusal) report.full_slaves.push_back(own_name);
  if (!core.accepts_changes) return;
  report.slaves = std::move(health.recent_refusals);
  for (const auto& known : driver.replica().meta().known_replicas) {
    if (known.name != own_name) report.slaves.try_emplace(known.name);
    const auto* last = replicas.active()->find(known.name) == nullptr ? replicas.find_known(known.name) : nullptr;
    if (last != nullptr && std::ranges::count(last->full_slaves, known.name) != 0) {
      report.full_slaves.push_back(known.name);
    }
  }
}

}  // namespace muster::grid::registry
