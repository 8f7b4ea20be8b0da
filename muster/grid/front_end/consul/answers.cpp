#include "muster/grid/front_end/consul/answers.hpp"

#include <algorithm>
#include <boost/json/value_from.hpp>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/base/json_output.hpp"
#include "muster/grid/front_end/consul/entries.hpp"

namespace muster::grid::front_end::consul {
namespace {

using catalog::health;
using instance_list = std::vector<const services::instance*>;

bool has_wanted_meta(const reading& in, const catalog::host* host) {
  return std::ranges::all_of(in.wanted.node_meta, [&](const std::string& pair) {
    if (host == nullptr) return false;
    const auto colon = pair.find(':');
    const auto found = host->meta.find(pair.substr(0, colon));
    return found != host->meta.end() && found->second == (colon == pair.npos ? "" : pair.substr(colon + 1));
  });
}

/// Collects the instances of an answer, and then sorts them, so that a narrow query sorts only what it returns.
class instance_sorter {
 public:
  explicit instance_sorter(const reading& in) : in_{in} {}

  void add(const services::service& service, const services::instance& one) {
    if (one.address().empty() || !has_wanted_meta(in_, one.host.get())) return;
    found_.emplace(order{service.name, one.id(), one.host_name()}, &one);
  }
  [[nodiscard]] instance_list sorted() const { return found_ | std::views::values | std::ranges::to<std::vector>(); }

 private:
  using order = std::tuple<std::string_view, std::string_view, std::string_view>;

  const reading& in_;
  std::multimap<order, const services::instance*> found_;
};

template <typename Item, typename NodeOf>
void sort_by_distance(const reading& in, std::vector<Item>& items, const NodeOf& node_of_item) {
  if (!in.origin) return;
  std::ranges::stable_sort(items, {}, [&](const Item& item) {
    const node_ref node = node_of_item(item);
    return services::distance_between(*in.origin, node.host, node.address);
  });
}

instance_list of_service(const reading& in, bool wants_passing = false) {
  const auto* service = in.state.services.find(in.wanted.name);
  if (service == nullptr) return {};
  const auto worst = wants_passing ? health::passing : health::critical;
  instance_sorter found{in};
  for (const auto& entry : service->instances) {
    const auto& one = entry.value;
    if (one.verdict.status <= worst && one.has_tags(in.wanted.tags)) found.add(*service, one);
  }
  auto out = found.sorted();
  sort_by_distance(in, out, [](const auto* one) { return node_of(*one); });
  return out;
}

instance_list of_node(const reading& in, std::string_view node) {
  const auto& view = in.state.services;
  instance_sorter found{in};
  if (const auto* places = view.by_host_name.get(in_lower_case(node))) {
    for (const auto& at : *places) found.add(*view.by_name.get(at.value.first), *view.find(at.value));
  }
  return found.sorted();
}

/// Returns the instances whose status is `best` or worse. No check of an instance is worse than its status.
instance_list of_all_nodes(const reading& in, health best = health::passing) {
  instance_sorter found{in};
  for (const auto& entry : in.state.services.by_name) {
    const auto& service = entry.value;
    if (best != health::passing && service.count(best) + service.count(health::critical) == 0) continue;
    for (const auto& one : service.instances) {
      if (one.value.verdict.status >= best) found.add(service, one.value);
    }
  }
  return found.sorted();
}

/// Returns the hosts, keyed by name. If `status` is set, it returns only those that have such a check.
std::map<std::string_view, node_ref> hosts_of(const reading& in, std::optional<health> status = {}) {
  const auto has_status = [&](const catalog::service_check& check) { return check.last.status == status; };
  std::map<std::string_view, node_ref> out;
  for (const auto& entry : in.state.services.hosts) {
    const auto* host = entry.value.get();
    if (status && std::ranges::none_of(host->checks, has_status)) continue;
    if (has_wanted_meta(in, host)) out[host->name] = {host};
  }
  return out;
}

json::object synthetic_check(const services::instance& one) {
  const catalog::check_definition own{"muster:" + one.id(), fmt::format("Muster: {}", to_string(one.source)),
                                      fmt::format("port {}", one.port()), catalog::check_kind::external};
  return check_json(one.host_name(), one.record.get(), {own, {one.verdict.status, one.verdict.reason}});
}

/// Appends the instance's checks. Clients such as Traefik read health only from checks, so a synthetic check is added
/// if neither the instance's checks nor its host's show its health.
void add_instance_checks(const services::instance& one, json::array& out) {
  for (const auto& check : one.record->checks) out.emplace_back(check_json(one.host_name(), one.record.get(), check));
  if (one.record->checks.empty() && (!one.host || !one.server.empty())) out.emplace_back(synthetic_check(one));
}

/// Like `add_instance_checks`, for an empty `out`, but each change of the instance changes the result. Traefik watches
/// only the list of all checks.
void add_watched_checks(const services::instance& one, json::array& out) {
  add_instance_checks(one, out);
  if (out.empty()) out.emplace_back(synthetic_check(one));
  for (auto& check : out) {
    check.get_object()["CreateIndex"] = one.created_index;
    check.get_object()["ModifyIndex"] = one.modified_index;
  }
}

void add_host_checks(const catalog::host* host, json::array& out) {
  if (host == nullptr) return;
  for (const auto& check : host->checks) out.emplace_back(check_json(host->name, /*owner=*/nullptr, check));
}

/// `status` is the state that `health/state/` asks for, and is empty for the other routes.
result<written> checks_text(const reading& in, const std::map<std::string_view, node_ref>& nodes,
                            const instance_list& instances, std::string_view status = {}) {
  item_writer out{"[]", in};
  json::array checks;
  const auto write_checks = [&] {
    for (const auto& check : std::exchange(checks, {})) {
      if (status.empty() || status == "any" || std::string_view{check.at("Status").get_string()} == status) {
        out.add(check);
      }
    }
  };
  for (const auto& [name, node] : nodes) {
    add_host_checks(node.host, checks);
    write_checks();
  }
  for (const auto* one : instances) {
    status == "any" ? add_watched_checks(*one, checks) : add_instance_checks(*one, checks);
    write_checks();
  }
  return out.finish();
}

json::object catalog_entry(const reading& in, const services::instance& one) {
  auto entry = node_json(in, node_of(one), "NodeMeta");
  for (auto& member : service_json(*one.record)) {
    const std::string key{member.key()};
    entry["Service" + (key == "Service" ? "Name" : key)] = std::move(member.value());
  }
  entry["CreateIndex"] = one.created_index;
  entry["ModifyIndex"] = one.modified_index;
  entry["ServiceKind"] = "";
  entry["ServiceProxy"] = json::object{{"MeshGateway", json::object{}}, {"Expose", json::object{}}};
  return entry;
}

const catalog::host* find_host_by_name_or_id(const services::view& view, std::string_view name) {
  if (const auto* named = view.find_host(name)) return named;
  for (const auto& entry : view.hosts) {
    if (entry.value->id == name) return entry.value.get();
  }
  return nullptr;
}

result<written> node_text(const reading& in, bool is_list) {
  const auto* host = find_host_by_name_or_id(in.state.services, in.wanted.name);
  const auto instances = of_node(in, host != nullptr ? host->name : in.wanted.name);
  if (host == nullptr && instances.empty()) return written{is_list ? R"({"Node":null,"Services":null})" : "null"};
  std::map<std::string_view, const services::instance*> by_id;
  for (const auto* one : instances) by_id[one->id()] = one;
  item_writer out{is_list ? "[]" : "{}", in};
  for (const auto& [id, one] : by_id) {
    is_list ? out.add(service_json(*one)) : out.add(id, service_json(*one));
  }
  return out.finish().transform([&](const written& listed) {
    return written{fmt::format(R"({{"Node":{},"Services":{}}})", serialize_json(node_json(in, {host, in.wanted.name})),
                               listed.body)};
  });
}

}  // namespace

result<written> catalog_datacenters(const reading& in) { return written{fmt::format(R"(["{}"])", in.self.datacenter)}; }

result<written> catalog_services(const reading& in) {
  const auto& view = in.state.services;
  item_writer out{"{}", in};
  std::map<std::string_view, std::set<std::string_view>> tags_by_name;
  if (in.filter || !in.wanted.node_meta.empty()) {
    for (const auto* one : of_all_nodes(in)) {
      if (in.filter && !out.admits(catalog_entry(in, *one))) continue;
      const auto& described = one->record->instance;
      tags_by_name[view.find(described.name)->name].insert(described.tags.begin(), described.tags.end());
    }
  } else {
    for (const auto& known : view.summaries)
      tags_by_name[known.value.name].insert(known.value.tags.begin(), known.value.tags.end());
    for (const auto& service : view.by_name) {
      const auto* service_summary = view.summaries.get(service.name);
      auto& tags = tags_by_name[service_summary != nullptr ? service_summary->name : service.value.name];
      for (const auto& tag : service.value.by_tag) tags.insert(tag.id());
    }
  }
  for (const auto& [name, tags] : tags_by_name) out.add_unfiltered(name, json::array(tags.begin(), tags.end()));
  return out.finish();
}

result<written> catalog_service(const reading& in) {
  item_writer out{"[]", in};
  for (const auto* one : of_service(in)) out.add_at(node_of(*one), catalog_entry(in, *one));
  return out.finish();
}

result<written> catalog_nodes(const reading& in) {
  auto nodes = hosts_of(in);
  for (const auto* one : of_all_nodes(in)) nodes.try_emplace(one->host_name(), node_of(*one));
  item_writer out{"[]", in};
  std::vector<std::pair<std::string_view, node_ref>> sorted{nodes.begin(), nodes.end()};
  sort_by_distance(in, sorted, [](const auto& entry) { return entry.second; });
  for (const auto& [name, node] : sorted) out.add_at(node, node_json(in, node));
  return out.finish();
}

result<written> catalog_node(const reading& in) { return node_text(in, /*is_list=*/false); }
result<written> catalog_node_services(const reading& in) { return node_text(in, /*is_list=*/true); }

result<written> health_service(const reading& in) {
  item_writer out{"[]", in};
  for (const auto* one : of_service(in, in.wanted.wants_passing)) {
    json::array checks;
    add_host_checks(one->host.get(), checks);
    add_instance_checks(*one, checks);
    out.add_at(node_of(*one), json::object{{"Node", node_json(in, node_of(*one))},
                                           {"Service", service_json(*one)},
                                           {"Checks", std::move(checks)}});
  }
  return out.finish();
}

result<written> health_checks(const reading& in) { return checks_text(in, /*nodes=*/{}, of_service(in)); }

result<written> health_node(const reading& in) {
  std::map<std::string_view, node_ref> nodes;
  if (const auto* host = in.state.services.find_host(in.wanted.name)) nodes[host->name] = {host};
  return checks_text(in, nodes, of_node(in, in.wanted.name));
}

result<written> health_state(const reading& in) {
  if (in.wanted.name == "unknown") return written{"[]"};
  const auto status = catalog::parse_health(in.wanted.name);
  if (in.wanted.name != "any" && !status) {
    return fail(errc::invalid_argument, "the state must be any, passing, warning or critical");
  }
  return checks_text(in, hosts_of(in, status), of_all_nodes(in, status.value_or(health::passing)), in.wanted.name);
}

result<written> status_leader(const reading& in) { return written{serialize_json(json::string_view{in.state.leader})}; }

result<written> status_peers(const reading& in) { return written{serialize_json(json::value_from(in.state.peers))}; }

result<written> no_instances(const reading& /*in*/) { return written{"[]"}; }

result<written> missing_key(const reading& /*in*/) { return written{.status = 404}; }

}  // namespace muster::grid::front_end::consul
