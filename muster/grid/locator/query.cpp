#include "muster/grid/locator/query.hpp"

#include <algorithm>
#include <limits>

#include "muster/grid/locator/ice_encoding.hpp"
#include "muster/grid/locator/key_order.hpp"
#include "muster/grid/locator/listing.hpp"

namespace muster::grid::locator {

namespace {

// Visits the registry's own objects of a type. There are only a few, so a search through all of them is cheap.
template <typename Visit>
void for_each_builtin(const view& current, std::string_view type, Visit&& visit) {
  for (const auto& builtin : current.builtins->objects()) {
    if (builtin.is_listed && builtin.type == type) visit(builtin.proxy.content());
  }
}

constexpr float unreachable_load = std::numeric_limits<float>::infinity();

// Whether the object's server is disabled. `proxy` must belong to an object that an application defines.
bool has_disabled_server(const view& current, byte_view proxy) {
  if (current.activity.disabled_servers == 0) return false;
  const auto* adapter = current.state.find_deployed_adapter(catalog::trusted_view(proxy).adapter_id);
  const auto* server = adapter != nullptr ? current.activity.servers.find(adapter->entry.server) : nullptr;
  return server != nullptr && !server->is_enabled;
}

bool is_enabled_object(const view& current, const catalog::object& object) {
  return !object.is_deployed() || !has_disabled_server(current, object.proxy());
}

template <typename Visit>
void for_each_enabled(const view& current, std::string_view type, Visit&& visit) {
  if (const auto* stored = current.state.find_objects_of_type(type); stored != nullptr) {
    for (const auto& object : *stored) {
      if (is_enabled_object(current, object)) visit(object.proxy());
    }
  }
  for_each_builtin(current, type, visit);
}

float load_of(const view& current, byte_view proxy, load_sample sample) {
  const auto index = static_cast<std::size_t>(sample);
  const std::string_view id = catalog::trusted_view(proxy).adapter_id;
  if (id.empty()) return assumed_load;
  if (const auto* adapter = current.state.find_deployed_adapter(id)) {
    return current.activity.load_of(adapter->entry, index);
  }
  const auto* group = current.state.find_replica_group(id);
  if (group == nullptr || (!group->is_deployed() && group->deployed_members.empty())) return assumed_load;
  float lowest_load = unreachable_load;
  for (const auto& member : group->deployed_members) {
    lowest_load = std::min(lowest_load, current.activity.load_of(member.entry, index));
  }
  return lowest_load;
}

// Returns the proxy for which `rank_of` is lowest, and breaks ties at random. `for_each` visits the proxies.
template <typename ForEach, typename Rank>
byte_view pick_lowest(const ForEach& for_each, prng& random, const Rank& rank_of) {
  byte_view picked = null_proxy;
  float lowest = unreachable_load;
  std::size_t tie_count = 0;
  for_each([&](byte_view proxy) {
    const float rank = rank_of(proxy);
    if (rank > lowest) return;
    if (rank < lowest) tie_count = 0;
    lowest = rank;
    // Reservoir sampling: the k-th tied object replaces `picked` with probability 1/k, so all are equally likely.
    if (random.below(++tie_count) == 0) picked = proxy;
  });
  return picked;
}

}  // namespace

byte_view find_object_of_type(const view& current, std::string_view type, prng& random) {
  const auto* stored = current.state.find_objects_of_type(type);
  std::vector<byte_view> builtin_proxies;
  for_each_builtin(current, type, [&](byte_view proxy) { builtin_proxies.push_back(proxy); });
  const std::size_t stored_count = stored == nullptr ? 0 : stored->size();
  if (stored_count + builtin_proxies.size() == 0) return null_proxy;
  const std::size_t index = random.below(stored_count + builtin_proxies.size());
  if (index >= stored_count) return builtin_proxies[index - stored_count];
  if (const auto& object = stored->nth(index); is_enabled_object(current, object)) return object.proxy();
  // That object's server is disabled. Pick again among the enabled objects, by giving them all the same rank.
  return pick_lowest([&](const auto& visit) { for_each_enabled(current, type, visit); }, random,
                     [](byte_view) { return 0.0F; });
}

byte_view find_object_of_type_on_least_loaded_node(const view& current, const type_and_sample& criteria, prng& random) {
  // Without deployed applications no object depends on a node, so all objects have the same load.
  if (current.state.deployed_adapters().empty() && current.state.applications().empty()) {
    return find_object_of_type(current, criteria.type, random);
  }
  return pick_lowest([&](const auto& visit) { for_each_enabled(current, criteria.type, visit); }, random,
                     [&](byte_view proxy) { return load_of(current, proxy, criteria.sample); });
}

byte_view pick_on_least_loaded_node(const view& current, std::span<const byte_view> proxies, load_sample sample,
                                    prng& random) {
  return pick_lowest([&](const auto& visit) { std::ranges::for_each(proxies, visit); }, random,
                     [&](byte_view proxy) { return load_of(current, proxy, sample); });
}

std::vector<byte_view> find_all_objects_of_type(const view& current, std::string_view type) {
  std::vector<byte_view> proxies;
  const auto* stored = current.state.find_objects_of_type(type);
  if (stored != nullptr && stored->size() > ordered_objects_max) {
    proxies.reserve(stored->size());
    for_each_enabled(current, type, [&](byte_view proxy) { proxies.push_back(proxy); });
    return proxies;
  }
  const auto entries = list_objects_of_type(current, type);
  proxies.reserve(entries.size());
  for (const auto& entry : entries) {
    if (entry.application.empty() || !has_disabled_server(current, entry.proxy)) proxies.push_back(entry.proxy);
  }
  return proxies;
}

catalog::proxy_view with_adapter_id(const view& current, const catalog::proxy_view& proxy) {
  if (proxy.is_null() || !proxy.adapter_id.empty()) return proxy;
  if (const builtin_object* builtin = current.builtins->find(proxy.identity)) return builtin->proxy.view();
  const auto* object = current.state.find_object(proxy.identity);
  return object != nullptr ? catalog::trusted_view(object->proxy()) : proxy;
}

std::vector<bytes> find_all_replicas(const view& current, const catalog::proxy_view& proxy) {
  const catalog::proxy_view replicated = with_adapter_id(current, proxy);
  const auto* group = current.state.find_replica_group(replicated.adapter_id);
  if (replicated.adapter_id.empty() || group == nullptr) return {};

  std::vector<std::string_view> ids;
  for (const auto& member : group->members) ids.push_back(member.id());
  for (const auto& member : group->deployed_members) ids.push_back(member.id());
  std::sort(ids.begin(), ids.end(),
            [](std::string_view left, std::string_view right) { return key_less(left, right); });

  std::vector<bytes> replicas;
  replicas.reserve(ids.size());
  for (const std::string_view id : ids) {
    bytes& replica = replicas.emplace_back();
    append(replica, replicated.header);
    append_size(replica, 0);  // no endpoints
    append_string(replica, id);
  }
  return replicas;
}

}  // namespace muster::grid::locator
