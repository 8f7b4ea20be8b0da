// The reads below /v1/agent/, which are about the agent or replica that answers.

#include <algorithm>
#include <boost/json/value_from.hpp>
#include <functional>
#include <map>
#include <utility>
#include "muster/base/json_output.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/front_end/consul/answers.hpp"
#include "muster/grid/front_end/consul/entries.hpp"

namespace muster::grid::front_end::consul {
namespace {

/// The Consul version that Muster reports. Clients choose their requests by it, so it is the version that the tests
/// compare Muster with.
constexpr std::string_view claimed_version = "1.7.3";

/// Returns the Ice client port of the replica `name`, as `status/peers` shows it, or 0 if that machine runs no replica.
std::uint16_t port_of_member(const reading& in, const std::string& name) {
  const auto* replicas = in.state.services.find("consul");
  if (replicas == nullptr) return 0;
  for (const auto& one : replicas->instances) {
    if (one.value.source == services::source::replicas && one.value.node == name) return one.value.port();
  }
  return 0;
}

json::object member_json(const reading& in, const catalog::host& host) {
  constexpr int alive = 1;
  constexpr int failed = 4;
  const bool is_silent = std::ranges::any_of(host.checks, [](const catalog::service_check& check) {
    return kind_name_of(check.definition) == to_string(catalog::check_kind::external) &&
           check.last.status == catalog::health::critical;
  });
  const json::object tags{{"role", host.role == catalog::host_role::server ? "consul" : "node"},
                          {"dc", in.self.datacenter},
                          {"id", host.id},
                          {"vsn", "2"},
                          {"build", fmt::format("{}:muster", claimed_version)}};
  // The `Protocol*` and `Delegate*` fields are versions of Consul's gossip. They mean nothing here, but clients with a
  // fixed schema require them.
  return {{"Name", in.wanted.wants_servers ? host.name + '.' + in.self.datacenter : host.name},
          {"Addr", host.address},
          {"Port", port_of_member(in, host.name)},
          {"Tags", tags},
          {"Status", is_silent ? failed : alive},
          {"ProtocolMin", 1},
          {"ProtocolMax", 5},
          {"ProtocolCur", 2},
          {"DelegateMin", 2},
          {"DelegateMax", 5},
          {"DelegateCur", 4}};
}

/// Builds the statistics that `consul info` prints. All values are strings.
json::object statistics_json(const reading& in, const catalog::host& host) {
  auto checks = host.checks.size();
  for (const auto& stored : in.state.local.instances) checks += stored.value.content->checks.size();
  const auto port = port_of_member(in, host.name);
  const bool leads = port != 0 && catalog::authority_of(host.address, port) == in.state.leader;
  return {{"agent", json::object{{"checks", std::to_string(checks)},
                                 {"services", std::to_string(in.state.local.instances.size())}}},
          {"build", json::object{{"version", claimed_version}, {"revision", "muster"}}},
          {"consul", json::object{{"known_datacenters", "1"},
                                  {"known_servers", std::to_string(in.state.peers.size())},
                                  {"leader", fmt::to_string(leads)},
                                  {"leader_addr", in.state.leader},
                                  {"server", fmt::to_string(host.role == catalog::host_role::server)}}}};
}

std::string_view local_node_of(const reading& in, const catalog::registration& record) {
  return in.state.local.host ? in.state.local.host->name : record.address();
}

result<written> no_such_instance(const reading& in) {
  return fail(errc::not_found, "no instance is registered with the id '{}'", in.wanted.name);
}

/// Builds an answer of `/v1/agent/health/service/`: the health of local instances, including their node's checks.
class local_health {
 public:
  explicit local_health(const reading& in) : in_{in} {}

  json::object add(const catalog::registration& record) {
    std::vector<catalog::service_check> all;
    json::array checks;
    const auto add_checks = [&](const catalog::registration* owner, const std::vector<catalog::service_check>& more) {
      for (const auto& check : more) checks.emplace_back(check_json(local_node_of(in_, record), owner, check));
      all.append_range(more);
    };
    add_checks(&record, record.checks);
    if (in_.state.local.host) add_checks(/*owner=*/nullptr, in_.state.local.host->checks);
    if (const auto* worst = catalog::worst_of(all)) worst_.push_back(*worst);
    return {{"AggregatedStatus", status_of(all)}, {"Service", service_json(record)}, {"Checks", std::move(checks)}};
  }

  /// Returns the answer. Its HTTP status reflects the worst health, for load balancers that do not read the body.
  [[nodiscard]] written finish(const json::value& content) const {
    const auto status = status_of(worst_);
    const unsigned code = status == "passing" ? 200 : status == "warning" ? 429 : 503;
    return {in_.wanted.wants_text ? std::string{status} : serialize_json(content),
            code,
            {"X-Consul-Reason", std::string{status}}};
  }

 private:
  static std::string_view status_of(const std::vector<catalog::service_check>& checks) {
    const auto* worst = catalog::worst_of(checks);
    if (worst == nullptr) return "passing";
    return worst->definition.kind == catalog::check_kind::maintenance ? "maintenance" : to_string(worst->last.status);
  }

  const reading& in_;
  std::vector<catalog::service_check> worst_;  ///< the worst check of each instance
};

}  // namespace

result<written> agent_self(const reading& in) {
  const auto& own = in.state.local.host;
  const auto host =
      own ? *own : catalog::host{.name = in.self.name, .address = in.self.address, .role = catalog::host_role::server};
  const json::object configuration{{"Datacenter", in.self.datacenter},
                                   {"NodeName", host.name},
                                   {"NodeID", host.id},
                                   {"Server", host.role == catalog::host_role::server},
                                   {"Version", claimed_version},
                                   {"Revision", "muster"}};
  // Report a network coordinate of zero for every node, because Muster does not measure round-trip times.
  const json::object coordinate{{"Vec", json::array(8, 0)}, {"Error", 0}, {"Adjustment", 0}, {"Height", 0}};
  return written{serialize_json(
      json::object{{"Config", configuration},
                   {"DebugConfig", json::object{{"Datacenter", in.self.datacenter}, {"NodeName", host.name}}},
                   {"Coord", coordinate},
                   {"Stats", statistics_json(in, host)},
                   {"Member", member_json(in, host)},
                   {"Meta", json::value_from(host.meta)}})};
}

result<written> agent_members(const reading& in) {
  std::map<std::string_view, json::object> members;
  if (const auto* replicas = in.state.services.find("consul")) {
    for (const auto* one : replicas->sorted()) {
      if (one->source != services::source::replicas) continue;
      const catalog::host replica{.name = one->node, .address = one->address(), .role = catalog::host_role::server};
      members[one->node] = member_json(in, one->host ? *one->host : replica);
    }
  }
  for (const auto& entry : in.state.services.hosts) {
    const auto& host = *entry.value;
    if (host.role < (in.wanted.wants_servers ? catalog::host_role::server : catalog::host_role::agent)) continue;
    members.try_emplace(host.name, member_json(in, host));
  }
  item_writer out{"[]", in};
  for (const auto& [name, member] : members) out.add(member);
  return out.finish();
}

result<written> agent_services(const reading& in) {
  item_writer out{"{}", in};
  for (const auto& stored : in.state.local.instances) out.add(stored.id(), service_json(*stored.value.content));
  return out.finish();
}

result<written> agent_service(const reading& in) {
  const auto* stored = in.state.local.instances.get(in.wanted.name);
  if (stored == nullptr) return no_such_instance(in);
  auto service = service_json(*stored->content);
  const auto hash = fmt::format("{:016x}", std::hash<std::string>{}(serialize_json(service)));
  service["ContentHash"] = hash;
  return written{.body = serialize_json(service), .header = {"X-Consul-ContentHash", hash}};
}

result<written> agent_checks(const reading& in) {
  item_writer out{"{}", in};
  if (const auto& host = in.state.local.host) {
    for (const auto& check : host->checks) out.add(check.definition.id, check_json(host->name, nullptr, check));
  }
  for (const auto& stored : in.state.local.instances) {
    const auto& record = *stored.value.content;
    for (const auto& check : record.checks) {
      out.add(check.definition.id, check_json(local_node_of(in, record), &record, check));
    }
  }
  return out.finish();
}

result<written> agent_health_by_id(const reading& in) {
  const auto* stored = in.state.local.instances.get(in.wanted.name);
  if (stored == nullptr) return no_such_instance(in);
  local_health health{in};
  const auto entry = health.add(*stored->content);
  return health.finish(entry);
}

result<written> agent_health_by_name(const reading& in) {
  std::map<std::string_view, const catalog::registration*> by_id;
  for (const auto& stored : in.state.local.instances) {
    if (stored.value.content->instance.name == in.wanted.name) by_id[stored.name] = stored.value.content.get();
  }
  if (by_id.empty()) return written{in.wanted.wants_text ? "critical" : "[]", 404};
  local_health health{in};
  json::array entries;
  for (const auto& [id, record] : by_id) entries.emplace_back(health.add(*record));
  return health.finish(entries);
}

}  // namespace muster::grid::front_end::consul
