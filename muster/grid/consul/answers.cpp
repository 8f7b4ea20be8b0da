#include "muster/grid/consul/answers.hpp"

#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <set>
#include <utility>
#include <vector>
#include "muster/base/utf8.hpp"

namespace muster::consul {
namespace {

namespace json = boost::json;
using catalog::health;
using instance_list = std::vector<const services::instance*>;

/// Writes a list or an object item by item, so that a long one never exists as a tree.
class item_writer {
 public:
  explicit item_writer(std::string_view brackets) : text_{brackets.substr(0, 1)}, end_{brackets.back()} {}

  void add(const json::value& item) { next().append(json::serialize(item)); }
  void add(std::string_view key, const json::value& item) {
    next().append(json::serialize(json::string_view{key})).append(":").append(json::serialize(item));
  }
  [[nodiscard]] std::string finish() { return std::move(text_) + end_; }

 private:
  std::string& next() { return text_.size() > 1 ? text_ += ',' : text_; }

  std::string text_;
  char end_;
};

instance_list of_service(const reading& in) {
  const auto* service = in.state.services.find(in.wanted.name);
  if (service == nullptr || in.wanted.wants_node_meta) return {};
  auto out = service->callable(in.wanted.wants_passing ? health::passing : health::critical);
  std::erase_if(out, [&](const auto* one) { return !one->has_tags(in.wanted.tags); });
  return out;
}

/// An empty `node` means all.
instance_list of_node(const reading& in, std::string_view node = {}) {
  instance_list out;
  if (in.wanted.wants_node_meta) return out;
  for (const auto* service : in.state.services.sorted()) {
    for (const auto* one : service->callable(health::critical)) {
      if (node.empty() || one->address() == node) out.push_back(one);
    }
  }
  return out;
}

json::object node_json(const reading& in, std::string_view address, std::string_view meta_key = "Meta") {
  return {{"ID", address},
          {"Node", address},
          {"Address", address},
          {"Datacenter", in.settings.services.datacenter},
          {"TaggedAddresses", json::object{{"lan", address}, {"wan", address}}},
          {meta_key, json::object()}};
}

json::object service_json(const catalog::registration& record) {
  return {{"ID", record.instance.id},
          {"Service", record.instance.name},
          {"Tags", json::value_from(record.instance.tags)},
          {"Address", record.address()},
          {"Port", record.instance.port},
          {"Meta", json::value_from(record.instance.meta)},
          {"Weights", json::object{{"Passing", record.passing_weight}, {"Warning", record.warning_weight}}},
          {"EnableTagOverride", record.allows_tag_override}};
}

json::object check_json(const catalog::registration& record, const catalog::service_check& check) {
  return {{"Node", record.address()},
          {"CheckID", check.definition.id},
          {"Name", check.definition.name},
          {"Status", to_string(check.last.status)},
          {"Notes", check.definition.notes},
          {"Output", check.last.output},
          {"ServiceID", record.instance.id},
          {"ServiceName", record.instance.name},
          {"ServiceTags", json::value_from(record.instance.tags)},
          {"Type", record.checks.empty() ? "" : to_string(check.definition.kind)}};
}

/// An instance without checks gets one. Clients read health from the checks, and Traefik notices only those.
json::array checks_json(const services::instance& one) {
  json::array out;
  for (const auto& check : one.record->checks) out.emplace_back(check_json(*one.record, check));
  if (!out.empty()) return out;
  // The port is in the notes so that a watcher of checks sees an instance move.
  const catalog::check_definition own{"muster:" + one.id(), fmt::format("Muster: {}", to_string(one.source)),
                                      fmt::format("port {}", one.port())};
  out.emplace_back(check_json(*one.record, {own, {one.verdict.status, one.verdict.reason}}));
  return out;
}

std::string checks_text(const instance_list& instances, std::string_view status = "any") {
  item_writer out{"[]"};
  for (const auto* one : instances) {
    for (const auto& check : checks_json(*one)) {
      if (status == "any" || std::string_view{check.at("Status").get_string()} == status) out.add(check);
    }
  }
  return out.finish();
}

json::value peer_of(const registry::replica_endpoints* replica) {
  const auto endpoints =
      replica != nullptr ? ip_endpoints_of(replica->published.client.view()) : std::vector<catalog::ip_endpoint>{};
  if (endpoints.empty()) return "";
  return json::value(catalog::authority_of(endpoints.front().host, static_cast<std::uint16_t>(endpoints.front().port)));
}

}  // namespace

result<std::string> agent_self(const reading& in) {
  const auto name = escape_invalid_utf8(in.settings.replica_name);
  const auto http = in.settings.http.value_or(config::http_settings{});
  // Clients choose their requests by the version, so it is that of the Consul with which the tests compare.
  const json::object configuration{{"Datacenter", in.settings.services.datacenter},
                                   {"NodeName", name},
                                   {"NodeID", ""},
                                   {"Server", true},
                                   {"Version", "1.7.3"},
                                   {"Revision", "muster"}};
  const json::object member{
      {"Name", name}, {"Addr", http.host}, {"Port", http.port}, {"Tags", json::object()}, {"Status", 1}};
  return json::serialize(json::object{{"Config", configuration}, {"Member", member}, {"Meta", json::object()}});
}

result<std::string> agent_services(const reading& in) {
  item_writer out{"{}"};
  for (const auto& stored : in.state.view.state.services().instances) {
    out.add(stored.id(), service_json(*stored.value.content));
  }
  return out.finish();
}

result<std::string> agent_service(const reading& in) {
  const auto* record = in.state.view.state.services().find_instance(in.wanted.name);
  if (record == nullptr) return fail(errc::not_found, "no instance is registered with the id '{}'", in.wanted.name);
  return json::serialize(service_json(*record));
}

result<std::string> agent_checks(const reading& in) {
  item_writer out{"{}"};
  for (const auto& stored : in.state.view.state.services().instances) {
    const auto& record = *stored.value.content;
    for (const auto& check : record.checks) out.add(check.definition.id, check_json(record, check));
  }
  return out.finish();
}

result<std::string> catalog_datacenters(const reading& in) {
  return fmt::format(R"(["{}"])", in.settings.services.datacenter);
}

result<std::string> catalog_services(const reading& in) {
  item_writer out{"{}"};
  if (in.wanted.wants_node_meta) return out.finish();
  for (const auto* service : in.state.services.sorted()) {
    out.add(service->name, json::value_from(service->sorted_tags()));
  }
  return out.finish();
}

result<std::string> catalog_service(const reading& in) {
  item_writer out{"[]"};
  for (const auto* one : of_service(in)) {
    auto entry = node_json(in, one->address(), "NodeMeta");
    for (auto& member : service_json(*one->record)) {
      const std::string key{member.key()};
      entry["Service" + (key == "Service" ? "Name" : key)] = std::move(member.value());
    }
    out.add(std::move(entry));
  }
  return out.finish();
}

result<std::string> catalog_nodes(const reading& in) {
  std::set<std::string_view> addresses;
  for (const auto* one : of_node(in)) addresses.insert(one->address());
  item_writer out{"[]"};
  for (const auto address : addresses) out.add(node_json(in, address));
  return out.finish();
}

result<std::string> catalog_node(const reading& in) {
  json::object by_id;
  for (const auto* one : of_node(in, in.wanted.name)) by_id[one->id()] = service_json(*one->record);
  if (by_id.empty()) return "null";
  return json::serialize(json::object{{"Node", node_json(in, in.wanted.name)}, {"Services", std::move(by_id)}});
}

result<std::string> health_service(const reading& in) {
  item_writer out{"[]"};
  for (const auto* one : of_service(in)) {
    out.add(json::object{{"Node", node_json(in, one->address())},
                         {"Service", service_json(*one->record)},
                         {"Checks", checks_json(*one)}});
  }
  return out.finish();
}

result<std::string> health_checks(const reading& in) { return checks_text(of_service(in)); }

result<std::string> health_node(const reading& in) { return checks_text(of_node(in, in.wanted.name)); }

result<std::string> health_state(const reading& in) {
  if (in.wanted.name == "unknown") return "[]";
  if (in.wanted.name == "any" || catalog::parse_health(in.wanted.name)) return checks_text(of_node(in), in.wanted.name);
  return fail(errc::invalid_argument, "the state must be any, passing, warning or critical");
}

result<std::string> status_leader(const reading& in) {
  return json::serialize(peer_of(in.state.replicas->find(in.state.master_name)));
}

result<std::string> status_peers(const reading& in) {
  item_writer out{"[]"};
  for (const auto& replica : in.state.replicas->replicas) out.add(peer_of(&replica));
  return out.finish();
}

}  // namespace muster::consul
