// The routes that edit registered instances.

#include <chrono>
#include <utility>
#include "muster/base/json_output.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/front_end/api/call.hpp"

namespace muster::grid::front_end::api {
namespace {

/// The service name or instance id in a request's path, and the query parameters. This is separate from `call`, which
/// an agent does not have.
struct parameters {
  const std::string& name;
  const parsed_target& target;

  [[nodiscard]] std::string_view parameter(std::string_view key, std::string_view otherwise = {}) const {
    return parameter_of(target, key, otherwise);
  }
};

result<std::int64_t> read_time_ms(const parameters& asked, std::string_view key, std::string_view otherwise) {
  const auto time = parse_delay(asked.parameter(key, otherwise));
  if (!time) return fail(errc::invalid_argument, "'{}' must be a time of up to 24h, such as 30s", key);
  return *time / std::chrono::milliseconds{1};
}

result<void> read_check(const parameters& asked, catalog::registration& record) {
  using enum catalog::check_kind;
  for (const auto kind : {ttl, http, tcp, grpc}) {
    if (!asked.target.parameters.contains(to_string(kind))) continue;
    if (!record.checks.empty()) return fail(errc::invalid_argument, "give only one of 'ttl', 'http', 'tcp' and 'grpc'");
    const auto interval = read_time_ms(asked, kind == ttl ? "ttl" : "interval", "10s");
    const auto remove_after = interval ? read_time_ms(asked, "remove-after", "0") : interval;
    if (!remove_after) return fail(remove_after.error());
    record.checks.push_back({{.id = "service:" + record.instance.id,
                              .name = std::string{to_string(kind)},
                              .kind = kind,
                              .interval_ms = *interval,
                              .remove_after_ms = *remove_after,
                              .target = std::string{kind == ttl ? "" : asked.parameter(to_string(kind))}}});
    auto& check = record.checks.back().definition;
    catalog::descriptor::move_login_to_header(check.target, check.headers);
    const bool has_scheme = check.target.starts_with("grpc") && catalog::descriptor::parse_check_target(check.target);
    if (kind == grpc && !has_scheme) check.target.insert(0, "grpc:");
  }
  if (record.checks.empty() && !(asked.parameter("interval").empty() && asked.parameter("remove-after").empty())) {
    return fail(errc::invalid_argument, "'interval' and 'remove-after' need a check: 'ttl', 'http', 'tcp' or 'grpc'");
  }
  return {};
}

result<catalog::registration> read_registration(const parameters& asked) {
  const auto port = config::parse_integer(asked.parameter("port")).value_or(-1);
  if (!std::in_range<std::uint16_t>(port)) return fail(errc::invalid_argument, "the port must be from 0 to 65535");
  catalog::registration record{{.name = asked.name,
                                .port = static_cast<std::uint16_t>(port),
                                .address = std::string{asked.parameter("address")},
                                .id = std::string{asked.parameter("id", asked.name)},
                                .tags = asked.target.values_of("tag")}};
  for (const auto& pair : asked.target.values_of("meta")) {
    const auto equals = pair.find('=');
    if (equals == pair.npos) return fail(errc::invalid_argument, "metadata must have the form KEY=VALUE");
    record.instance.meta[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  if (const auto read = read_check(asked, record); !read) return fail(read.error());
  return record;
}

result<instance_request> to_register(const parameters& asked) {
  const auto record = read_registration(asked);
  if (!record) return fail(record.error());
  instance_request out{
      record->instance.id, {catalog::register_instance{*record, /*replaces_checks=*/true}}, "registered"};
  // Mark the TTL check as passing too, so that a script can renew the TTL by registering again.
  if (asked.target.parameters.contains("ttl")) {
    out.edits.emplace_back(catalog::report_check{record->checks.front().definition.id});
  }
  return out;
}

result<instance_request> to_maintain(const parameters& asked) {
  const auto ends = flag_of(asked.target, "end");
  if (!ends) return fail(ends.error());
  catalog::set_maintenance edit{asked.name};
  if (!*ends) edit.reason = asked.parameter("reason");
  return instance_request{asked.name, {edit}, *ends ? "in service" : "in maintenance"};
}

/// Fails if the id belongs to a deployed server or to another node's instance, which this route cannot edit.
result<void> check_is_in_database(const call& asked) {
  const auto& stored = asked.state->view.state;
  if (stored.services().find_instance(asked.name) != nullptr) return {};
  if (stored.find_deployed_adapter(asked.name) != nullptr || stored.find_server(asked.name) != nullptr) {
    return fail(errc::conflict,
                "'{}' is deployed, not registered, so it cannot be changed as an instance; disable its server instead, "
                "with `muster servers disable`",
                asked.name);
  }
  for (const auto& service : asked.state->services.by_name) {
    for (const auto& entry : service.value.instances) {
      const auto& one = entry.value;
      if (!one.host || one.source != services::source::registered || one.id() != asked.name) continue;
      return fail(errc::conflict, "'{}' belongs to node '{}'; {}", asked.name, one.host->name,
                  one.host->role == catalog::host_role::external ? "that node is external, so use /v1/catalog/"
                                                                 : "send the request to the agent there");
    }
  }
  return {};
}

}  // namespace

result<instance_request> instance_request_of(const std::string& name, const parsed_target& target) {
  const parameters asked{name, target};
  const auto& segments = target.segments;
  if (asked.name.empty()) return fail(errc::invalid_argument, "the path needs a service name or an instance id");
  if (segments.at(2) == "services") return to_register(asked);
  if (segments.size() > 4) return to_maintain(asked);
  return instance_request{asked.name, {catalog::deregister_instance{asked.name}}, "deregistered"};
}

void carry_out(instance_request wanted, const instance_editor& edit, const responder& done) {
  if (wanted.edits.empty()) {
    return done({.body = serialize_json(json::object{{"id", text(wanted.id)}, {"outcome", wanted.outcome}})});
  }
  const auto first = std::move(wanted.edits.front());
  wanted.edits.erase(wanted.edits.begin());
  edit(first, [rest = std::move(wanted), edit, done](const result<void>& edited) {
    edited ? carry_out(rest, edit, done) : done(to_response(edited.error()));
  });
}

void edit_instance(const call& asked) {
  auto wanted = instance_request_of(asked.name, asked.target);
  if (!wanted) return asked.refuse(wanted.error());
  if (!std::holds_alternative<catalog::register_instance>(wanted->edits.front())) {
    if (const auto checked = check_is_in_database(asked); !checked) return asked.refuse(checked.error());
  }
  carry_out(
      *std::move(wanted),
      [&instances = asked.replica.runtime.instances(), caller = asked.caller](const auto& one, const auto& next) {
        instances.edit(caller, one, next);
      },
      asked.done);
}

}  // namespace muster::grid::front_end::api
