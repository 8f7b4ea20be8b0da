// The routes about services and their instances.

#include <algorithm>
#include <boost/json/value_from.hpp>
#include <chrono>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/json_output.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/front_end/api/list_page.hpp"

namespace muster::grid::front_end::api {
namespace {

using catalog::health;

json::object describe_check(const catalog::service_check& check) {
  const auto& [definition, last] = check;
  const auto time_or_null = [](std::int64_t ms) {
    return text_or_null(ms != 0 ? to_duration_text(std::chrono::milliseconds{ms}) : "");
  };
  return {{"id", definition.id},
          {"kind", kind_name_of(definition)},
          // Omit the URL's query string, which may hold a secret.
          {"target", text_or_null(definition.target.substr(0, definition.target.find('?')))},
          {"interval", time_or_null(definition.interval_ms)},
          {"remove_after", time_or_null(definition.remove_after_ms)},
          {"health", to_string(last.status)},
          {"notes", definition.notes},
          {"output", last.output}};
}

json::object describe_instance(const services::instance& one) {
  json::array checks;
  for (const auto& check : one.record->checks) checks.emplace_back(describe_check(check));
  json::array history;
  for (const auto& step : one.history) {
    history.emplace_back(json::object{{"time", to_time_text(step.time_ms)},
                                      {"health", to_string(step.status)},
                                      {"reason", text_or_null(step.reason)}});
  }
  return {{"id", one.id()},
          {"source", to_string(one.source)},
          {"address", text_or_null(one.address())},
          {"port", one.port()},
          {"ports", json::value_from(ports_of(one.record->instance))},
          {"health", to_string(one.verdict.status)},
          {"idle", one.verdict.is_idle},
          {"starting", one.verdict.is_idle && !one.verdict.is_asleep},
          {"reason", text_or_null(one.verdict.reason)},
          {"since", to_time_text(one.history.back().time_ms)},
          {"node", text_or_null(one.node)},
          {"server", text_or_null(one.server)},
          {"tags", json::value_from(one.record->instance.tags)},
          {"meta", json::value_from(one.record->instance.meta)},
          {"checks", std::move(checks)},
          {"history", std::move(history)}};
}

json::array hidden_instances_of(const services::view& view, std::string_view service) {
  std::map<std::string_view, json::object> sorted;
  for (const auto& entry : view.hidden) {
    const auto& [at, one] = entry.value;
    const auto allowed = view.claims.check(*one.record);
    if (at.first != in_lower_case(service) || allowed) continue;
    sorted[entry.name] = {{"id", one.id()},
                          {"address", text_or_null(one.address())},
                          {"port", one.port()},
                          {"health", to_string(one.verdict.status)},
                          {"node", text_or_null(one.node)},
                          {"reason", allowed.error().message}};
  }
  json::array out;
  for (auto& [key, one] : sorted) out.emplace_back(std::move(one));
  return out;
}

json::array summarise_services(const services::view& view, const std::vector<std::string>& tags) {
  json::array out;
  for (const auto* service : view.sorted()) {
    if (service->is_built_in()) continue;
    auto next = service->instances.begin();
    while (next != std::default_sentinel && !next->value.has_tags(tags)) ++next;
    if (next != std::default_sentinel) out.emplace_back(summarise_service(*service));
  }
  return out;
}

json::object prometheus_target(const services::service& service, const services::instance& one) {
  const auto& described = one.record->instance;
  json::object labels{{"__meta_muster_service", service.name},
                      {"__meta_muster_id", one.id()},
                      {"__meta_muster_source", to_string(one.source)},
                      {"__meta_muster_health", to_string(one.verdict.status)},
                      {"__meta_muster_node", text(one.node)},
                      {"__meta_muster_tags", fmt::format(",{},", fmt::join(described.tags, ","))}};
  for (const auto& [key, value] : described.meta) {
    auto label = "__meta_muster_metadata_" + key;
    std::ranges::replace(label, '-', '_');
    labels[label] = value;
  }
  return {{"targets", json::array(1, json::value(catalog::authority_of(one.address(), one.port())))},
          {"labels", std::move(labels)}};
}

}  // namespace

json::object summarise_service(const services::service& service) {
  json::array sources;
  for (std::size_t i = 0; i < service.by_source.size(); ++i) {
    if (service.by_source.at(i) != 0) sources.emplace_back(services::source_names.at(i));
  }
  return {{"name", service.name},
          {"state", services::availability_names.at(static_cast<std::size_t>(service.availability()))},
          {"passing", service.count(health::passing)},
          {"warning", service.count(health::warning)},
          {"critical", service.count(health::critical) - service.idle},
          {"idle", service.idle},
          {"starting", service.idle - service.asleep},
          {"sources", std::move(sources)},
          {"tags", json::value_from(service.sorted_tags())},
          {"index", service.index}};
}

void list_services(const call& asked) {
  asked.answer(summarise_services(asked.state->services, asked.target.values_of("tag")));
}

response list_stale_services(const services::view& known, std::string_view target) {
  const auto parsed = parse_target(target);
  if (!parsed) return to_response(parsed.error());
  const auto tags = parsed->values_of("tag");
  auto out = summarise_services(known, tags);
  // Add the services that the agent knows only by name and tags. In a large grid, it has the instances of only some
  // services.
  for (const auto& entry : known.summaries) {
    const auto& service_summary = entry.value;
    const auto is_offered = [&](const std::string& tag) {
      return std::ranges::count(service_summary.tags, in_lower_case(tag), in_lower_case) != 0;
    };
    if (known.find(service_summary.name) != nullptr || service_summary.name == "consul" ||
        !std::ranges::all_of(tags, is_offered)) {
      continue;
    }
    auto& row = out.emplace_back(summarise_service({.name = service_summary.name})).get_object();
    row["state"] = "unknown";
    row["tags"] = json::value_from(service_summary.tags);
  }
  for (auto& row : out) row.get_object()["stale"] = true;
  return {200, serialize_json(out)};
}

void describe_service(const call& asked) {
  auto hidden = hidden_instances_of(asked.state->services, asked.name);
  const services::service only_hidden{.name = asked.name};
  const auto* service = asked.state->services.find(asked.name);
  if (service == nullptr && !hidden.empty()) service = &only_hidden;
  if (service == nullptr) return asked.refuse({errc::not_found, fmt::format("there is no service '{}'", asked.name)});
  auto out = summarise_service(*service);
  out["hidden"] = std::move(hidden);
  auto& instances = out["instances"].emplace_array();
  for (const auto* one : service->sorted()) {
    if (asked.parameter("id", one->id()) != one->id()) continue;
    instances.emplace_back(describe_instance(asked.replica.runtime.instances().with_latest_outputs(*one)));
  }
  asked.answer(std::move(out));
}

void list_instances(const call& asked) {
  list_page page{asked};
  for (const auto* service : asked.state->services.sorted()) {
    if (service->is_built_in()) continue;
    for (const auto& entry : service->instances) {
      page.offer(entry.value.id(), [service, &one = entry.value] {
        auto out = describe_instance(one);
        out["service"] = service->name;
        return out;
      });
    }
  }
  page.answer();
}

void list_prometheus_targets(const call& asked) {
  const auto only_passing = asked.flag("passing");
  if (!only_passing) return asked.refuse(only_passing.error());
  if (!asked.state->knows_services) {
    return asked.refuse(
        {errc::unavailable, "this replica is still waiting for its nodes to report their services; try again"});
  }
  const auto& view = asked.state->services;
  const auto names = asked.target.values_of("service");
  const auto tags = asked.target.values_of("tag");
  auto selected = names.empty() ? view.sorted() : std::vector<const services::service*>{};
  std::erase_if(selected, [](const auto* service) { return service->is_built_in(); });
  for (const auto& name : names) {
    const auto* service = view.find(name);
    if (service != nullptr && std::ranges::count(selected, service) == 0) selected.push_back(service);
  }
  json::array out;
  for (const auto* service : selected) {
    for (const auto* one : service->callable(*only_passing ? health::passing : health::critical)) {
      if (one->port() != 0 && one->has_tags(tags)) out.emplace_back(prometheus_target(*service, *one));
    }
  }
  asked.answer(std::move(out));
}

}  // namespace muster::grid::front_end::api
