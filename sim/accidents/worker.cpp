#include "sim/accidents/worker.hpp"

#include <algorithm>

#include "muster/grid/node/test_node.hpp"
#include "muster/grid/registry/node_registry.hpp"

namespace muster::sim::accidents {
namespace {

catalog::encoded_proxy proxy_of(const std::string& machine) {
  const auto index = std::ranges::find(machine_names, machine) - machine_names.begin();
  return grid_node::proxy_at(static_cast<std::uint8_t>(index + 1));
}

/// A replica's endpoints are the name of its machine.
node_protocol::replica_address address_of(const replication::replica_info& replica) {
  return {replica.name, proxy_of(replication::testing::text(replica.endpoints))};
}

}  // namespace

void worker::stop(bool keeps_programs) {
  daemon_.reset();
  links_.clear();
  if (!keeps_programs) programs_.clear();
}

void worker::start() {
  if (daemon_) return;
  const grid_node::options settings{.grid = stored_, .locator_addresses = {"h:1", "h:2"}};
  daemon_.reset(new daemon{{settings, random_, replicas_.now()}});  // NOLINT(modernize-make-unique): an aggregate
  if (!programs_.empty()) daemon_->sessions.note_running_servers();
}

bool worker::reaches(const std::string& machine) {
  using enum replication::phase;
  const auto found = replicas_.nodes().find(machine);
  if (found == replicas_.nodes().end() || !found->second.replica || replicas_.is_cut(machine, name_)) return false;
  const auto& replica = *found->second.replica;
  constexpr std::array starting{asking, copying, storing_role, start_refused};
  return replica.has_database() && std::ranges::count(starting, replica.current_phase()) == 0 &&
         !replica.is_catching_up_after_start();
}

node_protocol::replica_status worker::status_of(const replica_cluster::node& machine) const {
  const auto& history = machine.replica->history();
  node_protocol::replica_status out{machine.replica->accepts_changes(),
                                    {history.database, history.terms.current().number, history.last.value()}};
  for (const auto& replica : machine.replicas.replicas) out.replicas.push_back(address_of(replica));
  if (defect_ != sabotage::hides_terms) out.terms = registry::terms_for_nodes(history);
  return out;
}

program_set worker::turn() {
  program_set stopped;
  if (!daemon_) return stopped;
  daemon_->shared.now = replicas_.now();
  for (auto& [id, peer] : links_) {
    if (reaches(peer.machine) && replicas_.at(peer.machine).process == peer.process) {
      serve(id, peer, stopped);
    } else {
      daemon_->sessions.handle_closed(id, "it is gone");
    }
  }
  daemon_->sessions.advance();
  daemon_->grid.store();
  perform(std::exchange(daemon_->shared.effects, {}));
  return stopped;
}

void worker::serve(node_protocol::link_id id, link& peer, program_set& stopped) {
  auto& sessions = daemon_->sessions;
  const auto& machine = replicas_.at(peer.machine);
  const auto status = status_of(machine);
  const auto send = [&](const auto& message) {
    if (sessions.has_link(id)) sessions.handle(id, message);
  };
  const auto& name = machine.replica_name;
  if (std::exchange(peer.sent, status)) {
    send(status);
  } else {
    send(node_protocol::welcome{.replica = name, .status = status});
  }
  if (status.is_master) {
    node_protocol::member_list members{{{{name, proxy_of(peer.machine)}}}};
    for (const auto& known : machine.replica->known_replicas()) {
      if (known.name != name) members.replicas.push_back({address_of(known)});
    }
    send(members);
  }
  program_set wanted;
  for (const auto& [program, value] : machine.machine->published) wanted.insert(program);
  if (!peer.is_subscribed || !sessions.has_link(id) || std::exchange(peer.assigned, wanted) == wanted) return;
  if (!sessions.accept(id, {.log_position = status.log_position, .is_complete = true})) return;
  std::ranges::set_difference(programs_, wanted, std::inserter(stopped, stopped.end()));
  programs_ = std::move(wanted);
}

void worker::perform(const grid_node::ready& effects) {
  for (const auto& action : effects.actions) {
    const auto& content = std::get<grid_node::store_grid>(action.content).content;
    if (defect_ != sabotage::node_forgets_grid) stored_ = node_protocol::decode_known_grid(content).value();
    daemon_->grid.handle({.ticket = action.ticket});
  }
  for (const auto& [id, message] : effects.messages) {
    const auto* subscription = std::get_if<node_protocol::subscription>(&message);
    if (subscription == nullptr || !links_.contains(id)) continue;
    links_.at(id).is_subscribed = subscription->is_wanted;
    links_.at(id).assigned.reset();
  }
  for (const auto id : effects.closed_links) links_.erase(id);
  for (const auto& [id, proxy] : effects.new_links) {
    const auto& machine = *std::ranges::find(machine_names, proxy, proxy_of);
    if (reaches(machine)) {
      links_.emplace(id, link{machine, *replicas_.at(machine).process});
    } else {
      daemon_->sessions.handle_closed(id, "it does not answer");
    }
  }
  if (!effects.wants_search) return;
  // The worst case: the configuration leads to every machine, also to the spare one.
  for (const auto& machine : machine_names) {
    if (reaches(machine)) daemon_->sessions.handle_replica_found(proxy_of(machine), grid_node::found_by::configuration);
  }
}

}  // namespace muster::sim::accidents
