#include "muster/grid/registry/trust/machine_tracker.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/grid/deployment/server_changes.hpp"

namespace muster::grid::registry {

machine_tracker::machine_tracker(state_store file, ports dependencies)
    : ports_{std::move(dependencies)}, table_{file.content}, save_{std::move(file.save)} {}

void machine_tracker::handle_node(const deployment::node_update& update) {
  note_call(update.node, update.origin, &trust::machine_record::node_host, "node");
  auto record = table_.get(update.node);
  if (!update.runs_programs || record.runs_programs == *update.runs_programs) return;
  record.runs_programs = *update.runs_programs;
  if (record.runs_programs) report({{.address = update.origin.address}, "machine_runs_programs", update.node});
  put(update.node, std::move(record));
}

void machine_tracker::handle_replica(const std::string& name, const trust::peer& origin) {
  note_call(name, origin, &trust::machine_record::replica_host, "replica");
}

void machine_tracker::note_call(const std::string& name, const trust::peer& origin,
                                std::string trust::machine_record::* host, const std::string& daemon) {
  auto record = table_.get(name);
  record.was_server |= origin.certificate.is_server;
  record.newest_certificate_ms = std::max(record.newest_certificate_ms, origin.certificate.made_ms);
  // Record a new or changed address of the machine. `origin` has an address only if that machine opened the connection
  // and it is still open.
  if (const auto current = config::without_port(origin.address); !current.empty() && current != record.*host) {
    const auto former = std::exchange(record.*host, current);
    const requester caller{.address = origin.address};
    if (former.empty()) report({caller, "machine_joined", name, daemon});
    if (!former.empty()) report({caller, "machine_moved", name, fmt::format("{}, before at {}", daemon, former)});
  }
  put(name, std::move(record));
}

void machine_tracker::follow(const published_state& state, instant now) {
  if (!stored_.applications().is_same_as(state.view.state.applications())) note_departed_programs(state.view.state);
  if (std::exchange(replicas_, state.replicas) != state.replicas) note_forgotten(*replicas_);
  if (state.members && state.members != members_) note_forgotten_replicas(state.members);
  if (now < next_deadline()) return;
  next_save_at_ = now + std::chrono::seconds{1};
  save();
}

void machine_tracker::note_departed_programs(const catalog::state& stored) {
  const auto before = std::exchange(stored_, stored);
  if (before.applications().empty()) return;
  for (const auto& [node, changes] : deployment::changes_between(before, stored)) {
    auto record = table_.get(node);
    for (const auto& [old_entry, entry] : changes) {
      if (old_entry != nullptr && entry == nullptr) add_former_program(record, {old_entry->application, old_entry->id});
    }
    put(node, std::move(record));
  }
}

void machine_tracker::note_forgotten(const replica_list& replicas) {
  const auto known = std::exchange(forgotten_, {});
  for (const auto& replica : replicas.replicas) {
    forgotten_.insert(replica.known_agents.forgotten.begin(), replica.known_agents.forgotten.end());
  }
  for (const auto& name : forgotten_) {
    if (known.contains(name)) continue;
    auto record = table_.get(name);
    record.node_host.clear();
    record.runs_programs = false;
    put(name, std::move(record));
  }
}

// Records a forgotten replica's host, so that a search can tell when another machine has been given that address.
void machine_tracker::note_forgotten_replicas(std::shared_ptr<const std::vector<node::protocol::member>> members) {
  const auto before = std::exchange(members_, std::move(members));
  if (!before) return;
  for (const auto& [address, client] : *before) {
    const auto& name = address.name;
    const auto endpoints = ip_endpoints_of(client.view());
    if (endpoints.size() != 1 ||
        std::ranges::count(*members_, name, [](const auto& one) { return one.address.name; }) != 0)
      continue;
    auto record = table_.get(name);
    record.replica_host = endpoints.front().host;
    put(name, std::move(record));
  }
}

void machine_tracker::put(const std::string& name, trust::machine_record record) {
  if (table_.put(name, std::move(record), ports_.wall_clock_ms())) is_saved_ = false;
}

void machine_tracker::save() {
  if (is_saved_) return;
  const auto saved = save_(table_.encode());
  is_saved_ = saved.has_value();
  const auto failure = saved ? "" : saved.error().message;
  if (std::exchange(logged_failure_, failure) != failure && !saved) {
    ports_.log.write(event{severity::warning, "machines_not_stored"}.with(
        "message", "cannot save the list of known machines (check the disk): " + failure));
  }
}

void machine_tracker::report(audit_record record) {
  ports_.log.write(event{severity::info, "machine_noted"}
                       .with("kind", record.action)
                       .with("name", record.subject)
                       .with("address", record.caller.address));
  ports_.audit.add(std::move(record));
}

}  // namespace muster::grid::registry
