#include "muster/grid/services/view_builder.hpp"

#include <algorithm>
#include <ranges>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/config/ip_network.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/services/idle.hpp"
#include "muster/grid/services/kept_programs.hpp"

namespace muster::grid::services {
namespace {

using deployment::observation::for_each_changed;
using deployment::observation::for_each_difference;

/// Whether the agent was added or removed, or its host's checks or metadata have changed.
bool has_other_host(const catalog::named<catalog::hosted>* before, const catalog::named<catalog::hosted>* after) {
  if (before == nullptr || after == nullptr) return before != after;
  return before->value.host != after->value.host;
}

std::string key_of(const place& at) { return at.first + '\n' + at.second; }

}  // namespace

view_builder::view_builder(std::int64_t wall_clock_ms, const daemon::service_settings& settings)
    : editor_{wall_clock_ms}, has_remote_callers_{settings.has_remote_callers} {
  editor_.claims().reserves_names = settings.is_exclusive;
}

void view_builder::update(view_inputs next, std::int64_t wall_clock_ms) {
  now_ms_ = wall_clock_ms;
  const auto previous = std::exchange(inputs_, std::move(next));
  const auto follow = [this](const auto& before, const auto& after, const auto& describe) {
    const auto if_any = [&](const auto* record) {
      return record != nullptr ? std::optional{describe(record->value)} : std::nullopt;
    };
    for_each_difference(before, after, [&](const auto* old_record, const auto* record) {
      this->replace((record != nullptr ? record : old_record)->id(), if_any(old_record), if_any(record));
    });
  };
  follow(previous.stored.services().instances, inputs_.stored.services().instances,
         [](const catalog::stored_registration& stored) { return instance_of(stored.content); });
  follow(previous.offers, inputs_.offers, [](const actor_offer& offer) { return instance_of(offer); });
  for_each_difference(previous.agents, inputs_.agents, [this](const auto* before, const auto* after) {
    this->update_host((after != nullptr ? after : before)->name, before != nullptr ? &before->value : nullptr,
                      after != nullptr ? &after->value : nullptr);
  });
  for_each_difference(previous.stored.services().external_hosts, inputs_.stored.services().external_hosts,
                      [this](const auto* before, const auto* after) {
                        this->update_host((after != nullptr ? after : before)->name,
                                          before != nullptr ? &before->value.content : nullptr,
                                          after != nullptr ? &after->value.content : nullptr);
                      });
  update_replicas(previous);
  const bool has_new_audience = update_audience(previous);
  update_adapters(previous.stored);
  if (has_new_audience) update_adapters(/*previous=*/{});
  const auto previous_claims = current().claims;
  auto changed = take_changed_servers(previous);
  if (has_new_audience) changed.insert_range(servers_ | std::views::keys);
  for (const auto& id : changed) update_server(id);
  enforce_claims(previous_claims);
}

bool view_builder::update_audience(const view_inputs& previous) {
  const auto update_one = [this](std::string_view name, const auto*) { this->update_address(name); };
  for_each_changed(previous.agents, inputs_.agents, update_one);
  for_each_changed(previous.grid.nodes, inputs_.grid.nodes, update_one);
  if (previous.replicas != inputs_.replicas) {
    for (const auto& [name, described] : previous.replicas) update_address(name);
    for (const auto& [name, described] : inputs_.replicas) update_address(name);
  }
  // A machine beyond loopback has other machines as callers if the grid has a second one, or if they need no agent.
  const bool is_shared = std::ranges::any_of(addresses_, [this](const auto& machine) {
    return has_remote_callers_ || inputs_.is_in_cluster || machine.second != addresses_.begin()->second;
  });
  const auto next = is_shared ? audience::several_machines : audience::one_machine;
  return std::exchange(audience_, next) != next;
}

void view_builder::update_address(std::string_view machine) {
  const std::string name{machine};
  std::string address;
  if (const auto agent = host_of_agent(name)) {
    address = agent->address;
  } else if (const auto replica = inputs_.replicas.find(name); replica != inputs_.replicas.end()) {
    address = replica->second.address;
  } else if (const auto* node = inputs_.grid.nodes.find(name)) {
    address = config::without_port(node->address);
  }
  addresses_.erase(name);
  if (!address.empty() && !is_loopback(address)) addresses_.emplace(name, std::move(address));
}

void view_builder::update_host(std::string_view name, const catalog::hosted* before, const catalog::hosted* after) {
  // If an agent and an external host have the same name, list only the agent as a host. The instances of both stay
  // visible.
  const auto* external = inputs_.stored.services().external_hosts.get(name);
  const auto agent = host_of_agent(name);
  editor_.set_host(name, agent || external == nullptr ? agent : external->content.host);
  for_each_hosted_change(before, after, [this](std::optional<instance> old_one, std::optional<instance> next) {
    const auto key = (next ? next : old_one)->id();
    this->replace(key, old_one, std::move(next));
  });
}

void view_builder::update_replicas(const view_inputs& previous) {
  for (const auto& [name, described] : previous.replicas) {
    if (!inputs_.replicas.contains(name)) erase(place_of(instance_of_replica(name, described), name));
  }
  for (const auto& [name, described] : inputs_.replicas) {
    const auto before = previous.replicas.find(name);
    const bool has_changed = before == previous.replicas.end() || before->second != described ||
                             has_other_host(previous.agents.find(name), inputs_.agents.find(name));
    if (!has_changed) continue;
    auto one = on_host(instance_of_replica(name, described), host_of_agent(name));
    const auto at = place_of(one, name);
    put(at, std::move(one));
  }
}

std::shared_ptr<const catalog::host> view_builder::host_of_agent(std::string_view name) const {
  const auto* agent = inputs_.agents.get(name);
  return agent != nullptr ? agent->host : nullptr;
}

void view_builder::update_adapters(const catalog::state& previous) {
  const auto update_one = [&](std::string_view id, const auto*) {
    const auto in = [this, id](const catalog::state& stored) -> std::optional<instance> {
      const auto* adapter = stored.find_adapter(id);
      if (adapter == nullptr) return std::nullopt;
      return instance_of(*adapter, stored.services().withdrawals.get(id), audience_);
    };
    this->replace(id, in(previous), in(inputs_.stored));
  };
  for_each_changed(previous.adapters(), inputs_.stored.adapters(), update_one);
  for_each_changed(previous.services().withdrawals, inputs_.stored.services().withdrawals, update_one);
}

view_builder::names view_builder::take_changed_servers(const view_inputs& previous) {
  const auto& stored = inputs_.stored;
  const auto& grid = inputs_.grid;
  names changed;
  for_each_difference(previous.stored.servers(), stored.servers(), [&](const auto* before, const auto* after) {
    const auto& entry = (before != nullptr ? before : after)->entry;
    changed.insert(entry.id);
    servers_of_node_[entry.node].erase(entry.id);
    if (servers_of_node_[entry.node].empty()) servers_of_node_.erase(entry.node);
    if (after != nullptr) servers_of_node_[after->entry.node].insert(entry.id);
  });
  for_each_difference(previous.stored.deployed_adapters(), stored.deployed_adapters(),
                      [&](const auto* before, const auto* after) {
                        if (before != nullptr) {
                          servers_[*changed.insert(before->entry.server).first].adapters.erase(before->entry.id);
                        }
                        if (after != nullptr) {
                          servers_[*changed.insert(after->entry.server).first].adapters.insert(after->entry.id);
                        }
                      });
  for_each_changed(previous.grid.servers, grid.servers, [&](auto id, const auto*) { changed.emplace(id); });
  for_each_changed(previous.grid.activity.adapters, grid.activity.adapters, [&](auto id, const auto*) {
    if (const auto* adapter = stored.find_deployed_adapter(id)) changed.insert(adapter->entry.server);
  });
  const auto add_servers_of = [&](std::string_view node) {
    const auto found = servers_of_node_.find(node);
    if (found != servers_of_node_.end()) changed.insert(found->second.begin(), found->second.end());
  };
  for_each_difference(previous.grid.activity.nodes, grid.activity.nodes, [&](const auto* before, const auto* after) {
    if (before != nullptr && after != nullptr && before->presence == after->presence) return;  // only the load differs
    add_servers_of((before != nullptr ? before : after)->id());
  });
  for_each_difference(previous.agents, inputs_.agents, [&](const auto* before, const auto* after) {
    if (has_other_host(before, after)) add_servers_of((before != nullptr ? before : after)->id());
  });
  return changed;
}

void view_builder::update_server(const std::string& id) {
  auto& known = servers_[id];
  auto stale = std::exchange(known.shown, {});
  if (const auto* server = inputs_.stored.find_server(id)) {
    std::vector<const catalog::descriptor::adapter_entry*> adapters;
    adapters.reserve(known.adapters.size());
    for (const auto& adapter : known.adapters) {
      adapters.push_back(&inputs_.stored.find_deployed_adapter(adapter)->entry);
    }
    follow_reload(server->entry, known);
    follow_exits(server->entry, known);
    const auto agent = host_of_agent(server->entry.node);
    for (auto& one : instances_of(server->entry, adapters, inputs_.grid, agent.get(), known.has_failed, audience_)) {
      const auto& at = *known.shown.insert(place_of(one, one.id())).first;
      stale.erase(at);
      if (kept_programs::is_kept(server->entry) != kept_.contains(at)) erase(at);
      if (kept_programs::is_kept(server->entry)) kept_.insert(at);
      one.has_failed = known.has_failed && one.verdict.status != health::passing;
      const bool still_passes = known.is_in_reload && one.verdict.is_idle && passes_on(at, one.node);
      if (!still_passes) put(at, on_host(std::move(one), agent));
    }
  } else if (known.adapters.empty()) {
    servers_.erase(id);
  }
  for (const auto& at : stale) erase(at);
}

void view_builder::follow_reload(const catalog::descriptor::server_entry& server, server_places& known) const {
  const auto* reported = inputs_.grid.servers.find(server.id);
  if (reported == nullptr) {
    known.is_in_reload = inputs_.grid.is_awaited(server.node);
    return;
  }
  const auto& status = reported->status;
  const bool is_same_process = std::exchange(known.pid, status.pid) == status.pid;
  known.is_in_reload = known.is_in_reload && is_same_process && status.state == node::protocol::server_state::active &&
                       status.condition.awaits_check && !status.condition.is_withdrawn;
}

void view_builder::follow_exits(const catalog::descriptor::server_entry& server, server_places& known) const {
  const auto* reported = inputs_.grid.servers.find(server.id);
  if (reported == nullptr) return;
  const auto& status = reported->status;
  const auto& condition = status.condition;
  // The count shows an exit between two reports. The condition shows one from before this replica's first report.
  const auto before = std::exchange(known.exit_count, status.ends.count).value_or(status.ends.count);
  const bool had_fault = std::exchange(known.has_fault, condition.fault != node::protocol::server_fault::none);
  known.has_failed |= status.ends.count > before || known.has_fault ||
                      (has_last_run_failed(condition) && condition.last_failure.time_ms != known.cleared_failure_ms);
  const bool rests = status.state == node::protocol::server_state::inactive && !known.has_fault;
  // An update clears the fault. A server that now waits for a request has no chance to pass, so trust the update.
  const bool is_corrected = had_fault && rests && server.server->activation != "always";
  if (is_corrected) known.cleared_failure_ms = condition.last_failure.time_ms;
  const bool passes = status.state == node::protocol::server_state::active && !condition.awaits_check &&
                      condition.check_failure.empty();
  // This replica may have missed the report in which a later process passed.
  const bool has_ended_well =
      rests && !has_last_run_failed(condition) && condition.started_at_ms > status.ends.last_time_ms;
  if (passes || has_ended_well || is_corrected) known.has_failed = false;
}

bool view_builder::passes_on(const place& at, std::string_view node) const {
  const auto* shown = editor_.find(at);
  return shown != nullptr && shown->verdict.status == health::passing && shown->node == node;
}

void view_builder::replace(std::string_view key, const std::optional<instance>& before, std::optional<instance> after) {
  const auto at = after ? place_of(*after, key) : place{};
  if (const auto left = before ? place_of(*before, key) : at; left != at) {
    erase(left);
    editor_.hidden().erase(key_of(left));
  }
  if (after) admit(at, *std::move(after));
}

void view_builder::admit(const place& at, instance next) {
  const auto allowed = current().claims.check(*next.record);
  if (allowed) {
    editor_.hidden().erase(key_of(at));
    return put(at, std::move(next));
  }
  if (current().hidden.get(key_of(at)) == nullptr) {
    events_.push_back(
        event{severity::warning, "instance_excluded"}
            .with("service", next.record->instance.name)
            .with("instance", next.id())
            .with("source", to_string(next.source))
            .with("message", "the instance is hidden from service discovery, because " + allowed.error().message));
  }
  erase(at);
  next.history.clear();
  editor_.hidden().put(key_of(at), {at, std::move(next)});
}

void view_builder::enforce_claims(const claims& previous) {
  if (previous.ids.is_same_as(current().claims.ids) && previous.names.is_same_as(current().claims.names)) return;
  auto doubtful = conflicts_since(previous);
  for (const auto& entry : current().hidden) {
    const auto& [at, one] = entry.value;
    if (current().claims.check(*one.record)) doubtful.emplace(at, one);
  }
  for (auto& [at, one] : doubtful) admit(at, std::move(one));
}

std::map<place, instance> view_builder::conflicts_since(const claims& previous) const {
  std::map<place, instance> rivals;
  for_each_difference(previous.names, current().claims.names, [&](const auto* before, const auto* after) {
    const auto* whole = before == nullptr ? current().by_name.get(after->name) : nullptr;
    if (whole == nullptr) return;
    for (const auto& entry : whole->instances) {
      if (entry.value.server.empty() && entry.value.source != source::replicas) {
        rivals.emplace(place{after->name, entry.name}, entry.value);
      }
    }
  });
  const auto add = [&](std::string_view key, const instance& one) { rivals.emplace(place_of(one, key), one); };
  const auto& stored = inputs_.stored;
  names new_ids;
  for_each_difference(previous.ids, current().claims.ids, [&](const auto* before, const auto* after) {
    if (before == nullptr) new_ids.emplace(claims::id_in(after->name));
  });
  if (new_ids.empty()) return rivals;
  for (const auto& id : new_ids) {
    if (const auto* registered = stored.services().instances.get(id)) add(id, instance_of(registered->content));
    if (const auto* adapter = stored.find_adapter(id)) {
      add(id, instance_of(*adapter, stored.services().withdrawals.get(id), audience_));
    }
  }
  const auto add_hosted = [&](const catalog::hosted& owner) {
    for (const auto& id : new_ids) {
      if (const auto* found = owner.instances.get(id)) add(id, on_host(instance_of(found->content), owner.host));
    }
  };
  for (const auto& agent : inputs_.agents) add_hosted(agent.value);
  for (const auto& external : stored.services().external_hosts) add_hosted(external.value.content);
  for (const auto& offer : inputs_.offers) {
    if (new_ids.contains(offer.value.instance.id)) add(offer.name, instance_of(offer.value));
  }
  return rivals;
}

void view_builder::count_claims(const instance& one, int step) {
  editor_.claims().count_id(*one.record, step);
  if (current().claims.reserves_names) editor_.claims().count_names(*one.record, step);
}

void view_builder::put(const place& at, instance next) {
  if (next.server.empty() || kept_.contains(at)) {
    editor_.put(at, std::move(next), now_ms_);
    return;
  }
  const auto* known = editor_.find(at);
  const auto before = known != nullptr ? std::optional{*known} : std::nullopt;
  if (!editor_.put(at, next, now_ms_)) return;
  // Use the deployed instance's capitalisation of the service name. The current one may come from a registered
  // instance, which is hidden once the name is reserved.
  if (current().claims.reserves_names && current().claims.names.get(at.first) == nullptr) {
    editor_.respell(at.first, next.record->instance.name);
  }
  if (before) count_claims(*before, -1);
  count_claims(next, 1);
}

void view_builder::erase(const place& at) {
  const auto* known = editor_.find(at);
  if (kept_.erase(at) == 0 && known != nullptr && !known->server.empty()) count_claims(*known, -1);
  editor_.erase(at);
}

}  // namespace muster::grid::services
