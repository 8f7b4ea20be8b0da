#include "muster/grid/services/view_builder.hpp"

#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/grid/observation/map_difference.hpp"

namespace muster::services {
namespace {

using observation::for_each_changed;
using observation::for_each_difference;

constexpr std::size_t transitions_max = 10;

/// `step` is 1 for an instance that comes, and -1 for one that goes.
void tally(service& whole, const instance& one, int step) {
  whole.by_status.at(static_cast<std::size_t>(one.verdict.status)) += step;
  whole.by_source.at(static_cast<std::size_t>(one.source)) += step;
  whole.idle += one.verdict.is_idle ? step : 0;
  whole.may_fail += one.may_fail ? step : 0;
  for (const auto& tag : one.record->instance.tags) {
    const auto known = whole.by_tag.erase(tag);
    if (const int count = (known ? known->value : 0) + step; count != 0) whole.by_tag.put(tag, count);
  }
}

bool have_same_entry(const catalog::registration& left, const catalog::registration& right) {
  return left.instance == right.instance && left.address() == right.address();
}

}  // namespace

view_builder::view_builder(std::int64_t wall_clock_ms, const config::service_settings& settings)
    : is_exclusive_{settings.is_exclusive} {
  // This leaves room for a million changes a second, and stays below the 2^53 of JavaScript's numbers.
  view_.index = view_.catalog_index = view_.absence_index = static_cast<std::uint64_t>(wall_clock_ms) * 1000 + 1;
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
  update_adapters(previous.stored);
  const auto previous_claims = view_.claims;
  for (const auto& id : take_changed_servers(previous)) update_server(id);
  enforce_claims(previous_claims);
}

void view_builder::update_adapters(const catalog::state& previous) {
  const auto update_one = [&](std::string_view id, const auto*) {
    const auto in = [id](const catalog::state& stored) -> std::optional<instance> {
      const auto* adapter = stored.find_adapter(id);
      if (adapter == nullptr) return std::nullopt;
      return instance_of(*adapter, stored.services().withdrawals.get(id));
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
  for_each_difference(previous.grid.activity.nodes, grid.activity.nodes, [&](const auto* before, const auto* after) {
    if (before != nullptr && after != nullptr && before->presence == after->presence) return;  // only its load
    const auto found = servers_of_node_.find((before != nullptr ? before : after)->id());
    if (found != servers_of_node_.end()) changed.insert(found->second.begin(), found->second.end());
  });
  return changed;
}

void view_builder::update_server(const std::string& id) {
  auto& known = servers_[id];
  auto stale = std::exchange(known.shown, {});
  if (const auto* server = inputs_.stored.find_server(id)) {
    std::vector<const descriptor::adapter_entry*> adapters;
    adapters.reserve(known.adapters.size());
    for (const auto& adapter : known.adapters) {
      adapters.push_back(&inputs_.stored.find_deployed_adapter(adapter)->entry);
    }
    follow_reload(server->entry, known);
    for (auto& one : instances_of(server->entry, adapters, inputs_.grid)) {
      const auto& at = *known.shown.insert(place_of(one, one.id())).first;
      stale.erase(at);
      const bool is_kept = known.is_in_reload && one.verdict.is_idle && passes_on(at, one.node);
      if (!is_kept) put(at, std::move(one));
    }
  } else if (known.adapters.empty()) {
    servers_.erase(id);
  }
  for (const auto& at : stale) erase(at);
}

void view_builder::follow_reload(const descriptor::server_entry& server, server_places& known) const {
  const auto* reported = inputs_.grid.servers.find(server.id);
  if (reported == nullptr) {
    known.is_in_reload = inputs_.grid.is_awaited(server.node);
    return;
  }
  const auto& status = reported->status;
  const bool is_same_process = std::exchange(known.pid, status.pid) == status.pid;
  known.is_in_reload = known.is_in_reload && is_same_process && status.state == node_protocol::server_state::active &&
                       status.condition.awaits_check && !status.condition.is_withdrawn;
}

bool view_builder::passes_on(const place& at, std::string_view node) const {
  const auto* whole = view_.by_name.get(at.first);
  const auto* shown = whole != nullptr ? whole->instances.get(at.second) : nullptr;
  return shown != nullptr && shown->verdict.status == health::passing && shown->node == node;
}

view_builder::place view_builder::place_of(const instance& one, std::string_view key) {
  // With the server in the key, an adapter that moves is not erased after it has been put.
  return {in_lower_case(one.record->instance.name),
          fmt::format("{}{}/{}", static_cast<int>(one.source), one.server, key)};
}

void view_builder::replace(std::string_view key, const std::optional<instance>& before, std::optional<instance> after) {
  const auto at = after ? place_of(*after, key) : place{};
  if (const auto left = before ? place_of(*before, key) : at; left != at) {
    erase(left);
    excluded_.erase(left);
  }
  if (after) admit(at, *std::move(after));
}

void view_builder::admit(const place& at, instance next) {
  const auto allowed = view_.claims.check(*next.record);
  if (allowed) {
    excluded_.erase(at);
    return put(at, std::move(next));
  }
  if (!excluded_.contains(at)) {
    events_.push_back(event{severity::warning, "instance_excluded"}
                          .with("service", next.record->instance.name)
                          .with("instance", next.id())
                          .with("source", to_string(next.source))
                          .with("message", allowed.error().message));
  }
  erase(at);
  next.history.clear();
  excluded_.insert_or_assign(at, std::move(next));
}

void view_builder::enforce_claims(const claims& previous) {
  if (previous.ids.is_same_as(view_.claims.ids) && previous.names.is_same_as(view_.claims.names)) return;
  auto doubtful = rivals_since(previous);
  for (const auto& [at, one] : excluded_) {
    if (view_.claims.check(*one.record)) doubtful.emplace(at, one);
  }
  for (auto& [at, one] : doubtful) admit(at, std::move(one));
}

std::map<view_builder::place, instance> view_builder::rivals_since(const claims& previous) const {
  std::map<place, instance> rivals;
  for_each_difference(previous.names, view_.claims.names, [&](const auto* before, const auto* after) {
    const auto* whole = before == nullptr ? view_.by_name.get(after->name) : nullptr;
    if (whole == nullptr) return;
    for (const auto& entry : whole->instances) {
      if (entry.value.server.empty()) rivals.emplace(place{after->name, entry.name}, entry.value);
    }
  });
  const auto add = [&](std::string_view key, const instance& one) { rivals.emplace(place_of(one, key), one); };
  const auto& stored = inputs_.stored;
  names new_ids;
  for_each_difference(previous.ids, view_.claims.ids, [&](const auto* before, const auto* after) {
    if (before == nullptr) new_ids.emplace(claims::id_in(after->name));
  });
  if (new_ids.empty()) return rivals;
  for (const auto& id : new_ids) {
    if (const auto* registered = stored.services().instances.get(id)) add(id, instance_of(registered->content));
    if (const auto* adapter = stored.find_adapter(id)) {
      add(id, instance_of(*adapter, stored.services().withdrawals.get(id)));
    }
  }
  for (const auto& offer : inputs_.offers) {
    if (new_ids.contains(offer.value.instance.id)) add(offer.name, instance_of(offer.value));
  }
  return rivals;
}

void view_builder::count_claims(const instance& one, int step) {
  if (one.server.empty()) return;
  view_.claims.count_id(*one.record, step);
  if (is_exclusive_) view_.claims.count_names(*one.record, step);
}

void view_builder::put(const place& at, instance next) {
  const auto* existing = view_.by_name.get(at.first);
  auto whole = existing != nullptr ? *existing : service{.name = next.record->instance.name};
  const auto* known = whole.instances.get(at.second);
  if (known != nullptr) {
    if (*known->record == *next.record && known->verdict == next.verdict && known->node == next.node &&
        known->may_fail == next.may_fail)
      return;
    next.history = known->history;
    tally(whole, *known, -1);
  }
  if (known == nullptr || known->verdict.status != next.verdict.status) {
    if (next.history.size() == transitions_max) next.history.erase(next.history.begin());
    const auto time_ms = next.source == source::registered ? next.record->since_ms : now_ms_;
    next.history.push_back({time_ms, next.verdict.status, next.verdict.reason});
  }
  whole.index = ++view_.index;
  if (known == nullptr || !have_same_entry(*known->record, *next.record)) {
    view_.catalog_index = view_.index;
    // An instance that is about to be excluded must not leave its spelling of the name behind.
    if (is_exclusive_ && !next.server.empty() && view_.claims.names.get(at.first) == nullptr) {
      whole.name = next.record->instance.name;
    }
    if (known != nullptr) count_claims(*known, -1);
    count_claims(next, 1);
  }
  tally(whole, next, 1);
  whole.instances.put(at.second, std::move(next));
  view_.by_name.put(at.first, std::move(whole));
}

void view_builder::erase(const place& at) {
  const auto* existing = view_.by_name.get(at.first);
  if (existing == nullptr || existing->instances.get(at.second) == nullptr) return;
  auto whole = *existing;
  const auto erased = whole.instances.erase(at.second);
  tally(whole, erased->value, -1);
  count_claims(erased->value, -1);
  whole.index = view_.catalog_index = ++view_.index;
  if (!whole.instances.empty()) return view_.by_name.put(at.first, std::move(whole));
  view_.by_name.erase(at.first);
  view_.absence_index = view_.index;
}

}  // namespace muster::services
