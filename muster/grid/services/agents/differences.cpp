#include "muster/grid/services/agents/differences.hpp"

#include <memory>
#include <unordered_map>
#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::services::agents {
namespace {

using deployment::observation::for_each_difference;
using named_service = catalog::named<services::service>;
using owner_positions = std::unordered_map<const catalog::host*, std::uint32_t>;

void add_instance(topic_update& out, owner_positions& positions, std::string_view key, const instance& one) {
  auto& shown = out.changed.emplace_back(
      shown_instance{std::string{key}, one.source, *one.record, one.verdict, one.node, one.server});
  for (auto& check : shown.record.checks) check = without_request(check);
  if (!one.host) return;
  const auto [position, is_new] = positions.emplace(one.host.get(), static_cast<std::uint32_t>(out.owners.size()));
  if (is_new) out.owners.push_back(*one.host);
  shown.owner = position->second;
}

bool have_same_tags(const services::service& left, const services::service& right) {
  bool are_same = true;
  for_each_difference(left.by_tag, right.by_tag, [&](const auto* before, const auto* after) {
    are_same &= before != nullptr && after != nullptr;
  });
  return are_same;
}

}  // namespace

topic_update topic_difference(const std::string& topic, const services::view& before, const services::view& after,
                              std::vector<std::string>& machines) {
  topic_update out{topic};
  owner_positions positions;
  const auto add_service = [&](const named_service* old_service, const named_service* service) {
    const catalog::named_map<instance> none;
    for_each_difference(old_service != nullptr ? old_service->value.instances : none,
                        service != nullptr ? service->value.instances : none,
                        [&](const auto* old_one, const auto* one) {
                          machines.emplace_back((one != nullptr ? one : old_one)->value.machine());
                          if (one != nullptr) return add_instance(out, positions, one->name, one->value);
                          out.removed.push_back({old_service->name, old_one->name});
                        });
  };
  if (topic != everything && topic != all_hosts) {
    add_service(before.by_name.find(topic), after.by_name.find(topic));
    return out;
  }
  if (topic == everything) for_each_difference(before.by_name, after.by_name, add_service);
  for_each_difference(before.hosts, after.hosts, [&](const auto* old_host, const auto* host) {
    machines.push_back((host != nullptr ? host : old_host)->value->name);
    if (host != nullptr) return out.changed_hosts.push_back(*host->value);
    out.removed_hosts.push_back(old_host->name);
  });
  return out;
}

topic_update machine_difference(const std::string& machine, const services::view& before, const services::view& after) {
  const auto places_in = [&](const services::view& view) {
    const auto* found = view.by_machine.get(machine);
    return found != nullptr ? *found : catalog::named_map<place>{};
  };
  topic_update out;
  owner_positions positions;
  for_each_difference(places_in(before), places_in(after), [&](const auto* old_place, const auto* at) {
    if (at != nullptr) return add_instance(out, positions, at->value.second, *after.find(at->value));
    out.removed.push_back({old_place->value.first, old_place->value.second});
  });
  if (const auto* host = after.find_host(machine); host != before.find_host(machine)) {
    host != nullptr ? out.changed_hosts.push_back(*host) : out.removed_hosts.push_back(in_lower_case(machine));
  }
  return out;
}

summary_update summary_difference(const services::view& before, const services::view& after) {
  summary_update out;
  for_each_difference(before.by_name, after.by_name, [&](const named_service* old_one, const named_service* next) {
    if (next == nullptr) return out.removed.push_back(old_one->name);
    const bool is_claimed = after.claims.names.get(next->name) != nullptr;
    if (old_one != nullptr && old_one->value.name == next->value.name && have_same_tags(old_one->value, next->value) &&
        is_claimed == (before.claims.names.get(next->name) != nullptr)) {
      return;
    }
    const auto tags = next->value.sorted_tags();
    out.changed.push_back({next->value.name, {tags.begin(), tags.end()}, is_claimed});
  });
  return out;
}

std::vector<std::pair<place, instance>> take_instances(topic_update& update) {
  std::vector<std::shared_ptr<const catalog::host>> owners;
  owners.reserve(update.owners.size());
  for (auto& owner : update.owners) owners.push_back(std::make_shared<const catalog::host>(std::move(owner)));
  std::vector<std::pair<place, instance>> out;
  out.reserve(update.changed.size());
  for (auto& one : update.changed) {
    place at{in_lower_case(one.record.instance.name), std::move(one.key)};
    out.emplace_back(std::move(at),
                     instance{.source = one.source,
                              .record = std::make_shared<const catalog::registration>(std::move(one.record)),
                              .verdict = std::move(one.verdict),
                              .node = std::move(one.node),
                              .server = std::move(one.server),
                              .host = one.owner ? owners.at(*one.owner) : nullptr});
  }
  return out;
}

}  // namespace muster::grid::services::agents
