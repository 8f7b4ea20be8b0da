#include "muster/grid/node/replicas/own_grid.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/node/protocol/histories.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid::node {
namespace {

constexpr std::size_t known_replicas_max = 128;
/// A sentinel for `server_history::changed_at`. It marks a server that was inherited from a former grid, and so has no
/// serial in this database.
constexpr auto inherited_serial = std::numeric_limits<std::uint64_t>::max();

bool has_all_hosts_of(const catalog::encoded_proxy& whole, const catalog::encoded_proxy& part) {
  const auto endpoints = ip_endpoints_of(whole.view());
  return part.has_endpoints() &&
         std::ranges::all_of(ip_endpoints_of(part.view()), [&](const catalog::ip_endpoint& endpoint) {
           return std::ranges::count(endpoints, endpoint.host, &catalog::ip_endpoint::host) != 0;
         });
}

/// Whether one proxy has all the hosts of the other. One shared address is not enough, because every machine with
/// Docker has 172.17.0.1.
bool are_on_one_machine(const catalog::encoded_proxy& left, const catalog::encoded_proxy& right) {
  return has_all_hosts_of(left, right) || has_all_hosts_of(right, left);
}

/// Whether `other` has taken the place of `known`. An equal name is not enough, because most grids have a `Master`, so
/// the hosts must match too. The ports need not, because the internal port may change at each start.
bool is_in_place_of(const protocol::replica_address& other, const protocol::replica_address& known) {
  if (other.name == known.name) return are_on_one_machine(other.internal, known.internal);
  return catalog::endpoints_text(other.internal.view()) == catalog::endpoints_text(known.internal.view());
}

using objects_by_adapter = std::multimap<std::string_view, const catalog::encoded_proxy*>;

protocol::server_names names_in(const catalog::descriptor::server_plan& plan, const objects_by_adapter& objects) {
  protocol::server_names out{.application = plan.application, .adapters = plan.adapters};
  for (const auto& adapter : plan.adapters) {
    for (const auto& id : {adapter.id, adapter.replica_group}) {
      for (auto [object, end] = objects.equal_range(id); object != end; ++object)
        out.objects.push_back(*object->second);
    }
  }
  if (plan.communicators.empty()) return out;
  std::ranges::copy_if(
      plan.communicators.front().properties, std::back_inserter(out.service),
      [](const catalog::descriptor::property& entry) { return entry.name.starts_with("Muster.Service."); });
  return out;
}

}  // namespace

own_grid::own_grid(context& shared)
    : shared_{shared}, current_{shared.settings.grid}, file_{shared, event{severity::warning, "grid_not_stored"}} {
  const auto& configured = shared.settings.locator_addresses;
  if (current_ && std::exchange(current_->configured, configured) != configured) file_.note_change();
}

std::optional<uuid> own_grid::database() const { return current_ ? std::optional{current_->database} : std::nullopt; }

void own_grid::join(const uuid& new_database) {
  if (current_) {
    shared_.effects.events.push_back(
        event{severity::warning, "grid_changed"}
            .with("database", new_database)
            .with("message", fmt::format("the node has joined another grid, and left the one with database {}; if that "
                                         "is not intended, check its locator or --join",
                                         current_->database)));
  }
  protocol::known_grid joined{.database = new_database, .configured = shared_.settings.locator_addresses};
  for (const auto& id : noted_servers()) {
    if (!is_inherited(id)) continue;
    (joined.servers ? *joined.servers : joined.servers.emplace()).changed_at[id] = inherited_serial;
    joined.details.servers.insert(current_->details.servers.extract(id));
  }
  current_ = std::move(joined);
  replaced_.clear();
  file_.note_change();
}

void own_grid::join_with_servers(const uuid& new_database) {
  for (const auto& id : noted_servers()) current_->servers->changed_at[id] = inherited_serial;
  join(new_database);
}

void own_grid::join_first(const std::string& name, const uuid& new_database) {
  const auto& former = shared_.settings.former_grid;
  const auto has_name = [&](const protocol::member& one) { return one.address.name == name; };
  const bool is_rebuilt = former && shared_.settings.is_agent && former->database != new_database &&
                          std::ranges::any_of(former->replicas, has_name);
  if (!is_rebuilt) return join(new_database);
  current_ = former;
  join_with_servers(new_database);
}

bool own_grid::is_inherited(const std::string& server) const {
  return current_->servers && !has_dropped(server) && current_->servers->changed_at.at(server) == inherited_serial;
}

void own_grid::set_replicas(std::vector<protocol::member> all, std::uint64_t term) {
  auto& details = current_->details;
  std::vector<std::string> unmet;
  for (const auto& known : current_->replicas) {
    const auto& name = known.address.name;
    // Also match by client endpoints, because a replica that is promoted by a restart changes its name.
    const auto is_it = [&](const protocol::member& listed) {
      return listed.address.name == name || (!known.client.is_null() && listed.client == known.client);
    };
    const bool was_listed = term == details.listing_term && std::ranges::count(details.unmet_replicas, name) == 0;
    if (was_listed || std::ranges::any_of(all, is_it)) continue;
    all.push_back(known);
    unmet.push_back(name);
  }
  const bool is_unchanged =
      current_->replicas == all && details.listing_term == term && details.unmet_replicas == unmet;
  if (all.size() > known_replicas_max || is_unchanged) return;
  current_->replicas = std::move(all);
  details.listing_term = term;
  details.unmet_replicas = std::move(unmet);
  file_.note_change();
}

void own_grid::add_replicas(const std::vector<protocol::replica_address>& active) {
  auto& known = current_->replicas;
  for (const auto& replica : active) {
    replaced_.erase(replica.name);
    const auto found = std::ranges::find(known, replica.name, [](const auto& one) { return one.address.name; });
    if (found == known.end() ? known.size() == known_replicas_max : found->address == replica) continue;
    (found == known.end() ? known.emplace_back() : *found).address = replica;
    file_.note_change();
  }
}

const protocol::known_history& own_grid::history() const {
  static const protocol::known_history unknown;
  return current_ ? current_->history : unknown;
}

void own_grid::set_history(const protocol::replica_status& source, bool concerns_servers) {
  auto& known = current_->history;
  const auto serial = source.terms.empty() ? 0 : source.log_position.serial;
  if (known.terms != source.terms || (concerns_servers && serial != stored_serial_)) file_.note_change();
  if (known.terms != source.terms && current_->servers) {
    // A serial after the fork means another change in the new history, which may have changed the server much later.
    const auto fork = compare_with(source).fork.value();
    for (auto& [id, changed_at] : current_->servers->changed_at) {
      if (changed_at > fork) changed_at = std::max(changed_at, serial);
    }
  }
  known = {source.terms, serial};
}

lineage::comparison own_grid::compare_with(const protocol::replica_status& replica) const {
  const auto& position = replica.log_position;
  const auto own = to_history(database().value_or(uuid{}), history());
  const auto other = protocol::to_history(position.database, {replica.terms, position.serial});
  if (own.has_database() && other.has_database()) return compare(own, other);
  return {.relation = lineage::relation::same};
}

bool own_grid::is_known_to(const authority& source, const std::string& server) const {
  if (source.overrules) return true;
  const auto& servers = current_->servers;
  if (is_inherited(server) || (servers && servers->kept.contains(server))) return false;
  const bool is_noted = servers && servers->changed_at.contains(server);
  return (is_noted ? servers->changed_at.at(server) : source.seen_up_to) <= source.known_up_to;
}

bool own_grid::has_dropped(const std::string& server) const {
  return current_->servers && !current_->servers->changed_at.contains(server);
}

void own_grid::note_servers(const protocol::assignment& message, const std::set<std::string>& unchanged,
                            const std::map<std::string, std::string>& kept) {
  const auto serial = message.log_position.serial;
  const auto before = message.is_complete ? current_->servers : std::nullopt;
  auto& [changed_at, still_kept] = current_->servers ? *current_->servers : current_->servers.emplace();
  const auto forget = [&, &times = changed_at, &names = still_kept](const std::string& id) {
    times.erase(id);
    names.erase(id);
  };
  auto earlier = message.is_complete ? std::exchange(changed_at, {}) : decltype(changed_at){};
  if (message.is_complete) still_kept = kept;
  for (const auto& [id, application] : kept) {
    changed_at[id] = earlier.contains(id) && earlier.at(id) == inherited_serial ? inherited_serial : serial;
  }
  auto& records = current_->details.servers;
  const auto drop = [&](const std::string& id) {
    forget(id);
    records.erase(id);
  };
  for (const auto& id : message.dropped) drop(id);
  for (const auto& [id, service] : message.removed) {
    if (service.empty()) drop(id);
  }
  for (const auto& plan : message.servers) {
    forget(plan.id);
    const bool is_old = unchanged.contains(plan.id) && earlier.contains(plan.id);
    changed_at[plan.id] = is_old ? std::min(earlier.at(plan.id), serial) : serial;
  }
  if (message.is_complete) std::erase_if(records, [this](const auto& entry) { return has_dropped(entry.first); });
  if (current_->servers != before) file_.note_change();
}

void own_grid::note_plans(const std::vector<catalog::descriptor::server_plan>& plans,
                          const std::vector<catalog::encoded_proxy>& objects) {
  objects_by_adapter by_adapter;
  for (const auto& object : objects) by_adapter.emplace(object.view().adapter_id, &object);
  auto& records = current_->details.servers;
  for (const auto& plan : plans) {
    // Keep the existing record while a client session has allocated the server. An allocation changes the plan, but is
    // not a new version of the server.
    if (plan.allocation != 0 && records.contains(plan.id)) continue;
    const protocol::server_record record{protocol::fingerprint_of(plan), names_in(plan, by_adapter)};
    if (std::exchange(records[plan.id], record) != record) file_.note_change();
  }
}

bool own_grid::is_last_plan(const catalog::descriptor::server_plan& plan) const {
  const auto found = current_->details.servers.find(plan.id);
  return found != current_->details.servers.end() && found->second.fingerprint == protocol::fingerprint_of(plan);
}

std::set<std::string> own_grid::noted_servers() const {
  std::set<std::string> out;
  if (!current_ || !current_->servers) return out;
  for (const auto& [id, serial] : current_->servers->changed_at) out.insert(id);
  return out;
}

protocol::missing_changes own_grid::missing_changes(const lineage::comparison& found, bool is_stale) const {
  using lineage::lag_cause;
  protocol::missing_changes out;
  const bool lacks = found.blocks_promotion() && (is_stale || found.lag_cause != lag_cause::given_up);
  if (lacks || (found.relation == lineage::relation::predecessor && !found.overrules)) out.history = history();
  if (!current_ || !current_->servers) return out;
  out.kept_servers = current_->servers->kept;
  const auto add_names = [&, &records = current_->details.servers](const std::string& id) {
    if (records.contains(id)) out.kept_names.emplace(id, records.at(id).names);
  };
  for (const auto& [id, application] : out.kept_servers) {
    add_names(id);
    if (out.kept_names.contains(id)) out.kept_fingerprints.emplace(id, current_->details.servers.at(id).fingerprint);
  }
  if (!lacks) return out;
  // Send the servers' adapter, object and service names to a stale replica of another term, because it may remain the
  // only replica that clients can reach. A lagging slave does not need them, because it will catch up.
  const bool needs_names = is_stale && !found.has_same_terms();
  for (const auto& [id, serial] : current_->servers->changed_at) {
    if (serial <= found.fork.value() || serial == inherited_serial) continue;
    if (out.changed_servers.size() < protocol::missing_changes::names_max) out.changed_servers.push_back(id);
    if (needs_names) add_names(id);
  }
  return out;
}

std::vector<std::string> own_grid::replicas_apart_from(const std::string& name,
                                                       const protocol::replica_status& status) const {
  std::vector<std::string> out;
  for (const auto& known : current_->replicas) {
    const auto& other = known.address.name;
    if (other != name && std::ranges::count(status.replicas, other, &protocol::replica_address::name) == 0) {
      out.push_back(other);
    }
  }
  return out;
}

void own_grid::note_foreign_replica(const protocol::replica_status& status) {
  for (const auto& known : current_->replicas) {
    const auto takes_its_place = [&](const auto& other) { return is_in_place_of(other, known.address); };
    if (std::ranges::none_of(status.replicas, takes_its_place)) continue;
    replaced_[known.address.name] = status.log_position.database;
  }
}

void own_grid::note_configured_foreign_replica(const std::string& name, const uuid& other_database) {
  for (const auto& known : current_->replicas) {
    if (known.address.name == name) replaced_[name] = other_database;
  }
}

std::vector<std::string> own_grid::replicas_not_replaced(const uuid& other_database) const {
  std::vector<std::string> out;
  for (const auto& known : current_->replicas) {
    const auto& name = known.address.name;
    const auto found = replaced_.find(name);
    if (found == replaced_.end() || found->second != other_database) out.push_back(name);
  }
  return out;
}

void own_grid::store() {
  if (!file_.is_due()) return;
  stored_serial_ = history().serial;
  file_.store(store_grid{protocol::encode_known_grid(*current_)});
}

}  // namespace muster::grid::node
