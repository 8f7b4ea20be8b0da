#include "muster/grid/front_end/consul/bodies.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/named_ports.hpp"
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/front_end/consul/field_reader.hpp"

namespace muster::grid::front_end::consul {
namespace {

/// Where a definition comes from. Only a file may define a script check, so that the right to register does not allow
/// running commands.
enum class sender : std::uint8_t { request, file };

constexpr std::int64_t script_timeout_ms_default = 30'000;

/// Accepts `Namespace` and `Partition` only if they are omitted or "default", because Muster has no others.
void ignore_default_tenancy(field_reader& in) {
  for (const char* name : {"Namespace", "Partition"})
    in.require(in.text(name, "default") == "default", name, "'default'");
}

std::vector<std::string> read_command(field_reader& in, sender from) {
  std::vector<std::string> command;
  in.read("Args", command);
  if (command.empty()) in.read("ScriptArgs", command);
  in.require(command.empty() || from == sender::file, "a check that runs a script",
             "defined in a file of the agent's --services directory, and not over HTTP");
  return command;
}

void read_http_fields(field_reader& in, catalog::check_definition& check) {
  check.method = in.text("Method");
  check.body = in.text("Body");
  check.verifies_tls = !in.flag("TLSSkipVerify");
  check.at_agent.tls_server_name = in.text("TLSServerName");
  check.follows_redirects = !in.flag("DisableRedirects");
  std::map<std::string, std::vector<std::string>> headers;
  in.read("Header", headers);
  for (const auto& [name, values] : headers) {
    if (!in.require(!name.empty() && name.size() <= 100 && is_word_with("-_.", name), "a header's name", "one word")) {
      return;
    }
    for (const auto& value : values) check.headers.push_back(fmt::format("{}: {}", name, value));
  }
}

std::string with_escaped_spaces(std::string_view url) {
  std::string out;
  for (const char letter : url) letter == ' ' ? out += "%20" : out += letter;
  return out;
}

catalog::service_check read_check(field_reader& in, const std::string& id, const std::string& name, sender from) {
  using enum catalog::check_kind;
  catalog::check_definition check{.id = in.text("CheckID", in.text("ID", id)),
                                  .name = in.text("Name", name),
                                  .notes = in.text("Notes"),
                                  .interval_ms = in.time_ms("Interval"),
                                  .remove_after_ms = in.time_ms("DeregisterCriticalServiceAfter"),
                                  .timeout_ms = in.time_ms("Timeout")};
  in.read("SuccessBeforePassing", check.successes_before_passing);
  in.read("FailuresBeforeWarning", check.failures_before_warning);
  in.read("FailuresBeforeCritical", check.failures_before_critical);
  read_http_fields(in, check);
  const auto status = in.status("critical");
  const auto url = with_escaped_spaces(in.text("HTTP"));
  const auto port = in.text("TCP");
  const auto service = in.text("GRPC");
  const auto* grpc_scheme = in.flag("GRPCUseTLS") ? "grpcs:" : "grpc:";
  const auto ttl_ms = in.time_ms("TTL");
  check.at_agent.command = read_command(in, from);
  const bool is_script = !check.at_agent.command.empty();
  check.at_agent.has_tls_over_tcp = in.flag("TCPUseTLS") && !port.empty();
  // Ignore fields that do not matter here. Only Consul's servers would use `Token`. `Shell` and `H2PingUseTLS` belong
  // to kinds of checks that Muster rejects.
  in.ignore({"Token", "OutputMaxSize", "Shell", "H2PingUseTLS"});
  ignore_default_tenancy(in);
  in.refuse_unread("; the supported kinds of check are TTL, HTTP, TCP, GRPC and Args");
  check.kind = is_script ? script : !url.empty() ? http : !port.empty() ? tcp : !service.empty() ? grpc : ttl;
  check.target = url + port + service;
  const bool has_one_target =
      is_script ? check.target.empty() : check.target == url || check.target == port || check.target == service;
  const bool has_its_time = (ttl_ms != 0) == (check.kind == ttl) && (check.interval_ms == 0) == (check.kind == ttl);
  in.require(has_its_time && has_one_target, "a check",
             "defined either by a TTL, or by an Interval and exactly one of HTTP, TCP, GRPC and Args");
  if (is_script && check.timeout_ms == 0) check.timeout_ms = script_timeout_ms_default;
  if (check.kind == grpc) check.target = grpc_scheme + ((service.starts_with(':') ? "localhost" : "") + service);
  if (check.kind == http) catalog::descriptor::move_login_to_header(check.target, check.headers);
  if (check.kind == ttl) {
    check.method = check.body = {};
    check.headers.clear();
  }
  check.interval_ms = std::max(check.interval_ms + ttl_ms, catalog::check_interval_ms_min);
  return {std::move(check), {status}};
}

void read_checks(field_reader& in, catalog::registration& record, sender from, result<void>& outcome) {
  const auto given = in.objects("Check", "Checks");
  // Enforce the size limits before reading the health checks, because each one copies the instance's id and name.
  if (outcome) outcome = check_limits(record.instance);
  for (std::size_t i = 0; i < given.size() && outcome; ++i) {
    field_reader fields{*given[i], "a check", outcome};
    fields.ignore({"ServiceID"});
    const auto id = "service:" + record.instance.id + (given.size() > 1 ? fmt::format(":{}", i + 1) : "");
    record.checks.push_back(read_check(fields, id, fmt::format("Service '{}' check", record.instance.name), from));
  }
}

void read_ports(field_reader& in, service_instance& instance, result<void>& outcome) {
  const auto& list = in.take("Ports");
  if (is_blank(list) || !in.require(list.is_array(), "Ports", "a list")) return;
  named_ports ports;
  std::set<std::string> labels;  // the names in lower case, because DNS ignores case
  std::vector<std::uint16_t> defaults;
  for (const auto& item : list.get_array()) {
    field_reader fields{item, "each of Ports", outcome};
    const auto name = fields.text("Name");
    fields.require(is_port_name(name), "a port's Name", "1 to 63 letters, digits, - or _");
    fields.require(labels.insert(in_lower_case(name)).second, "a port's Name", "unique, ignoring case");
    fields.read("Port", ports[name]);
    fields.require(ports[name] != 0, "each Port of Ports", "a number from 1 to 65535");
    if (fields.flag("Default")) defaults.push_back(ports[name]);
    fields.refuse_unread();
  }
  if (!in.require(defaults.size() == 1, "exactly one of Ports", "marked as Default")) return;
  // Allow `Port` together with `Ports` if they agree, because answers have both fields and a client may send one back.
  in.require(instance.port == 0 || instance.port == defaults.front(), "Port",
             "omitted, or equal to the default port in Ports");
  instance.port = defaults.front();
  set_ports(instance, ports);
}

/// Reads a service instance, except for its checks. `name_field` is the JSON field that holds the service's name.
catalog::registration read_instance(field_reader& in, std::string_view name_field, result<void>& outcome) {
  if ((!is_blank(in.take("Kind")) || !is_blank(in.take("Connect")) || !is_blank(in.take("Proxy"))) && outcome) {
    outcome = fail(errc::unsupported, "Muster has no service mesh, so a service must not have Kind, Connect or Proxy");
  }
  catalog::registration record{{.name = in.text(name_field), .address = in.text("Address")}};
  if (auto& address = record.instance.address; address.starts_with('[') && address.ends_with(']')) {
    address = address.substr(1, address.size() - 2);
  }
  ignore_default_tenancy(in);
  in.ignore({"Locality"});  // only a service mesh would use it
  record.instance.id = in.text("ID", record.instance.name);
  in.read("Port", record.instance.port);
  in.read("Tags", record.instance.tags);
  in.read("Meta", record.instance.meta);
  read_ports(in, record.instance, outcome);
  in.read("TaggedAddresses", record.tagged_addresses);
  record.allows_tag_override = in.flag("EnableTagOverride");
  if (const auto& given = in.take("Weights"); !is_blank(given)) {
    field_reader weights{given, "Weights", outcome};
    weights.read("Passing", record.passing_weight);
    weights.read("Warning", record.warning_weight);
    weights.refuse_unread();
  }
  return record;
}

catalog::registration read_service(const json::value& object, sender from, result<void>& outcome) {
  field_reader in{object, from == sender::file ? "a service" : "the body", outcome};
  auto record = read_instance(in, "Name", outcome);
  read_checks(in, record, from, outcome);
  in.ignore({"Token", "CreateIndex", "ModifyIndex"});
  in.refuse_unread();
  return record;
}

catalog::put_check read_separate_check(const json::value& object, sender from, result<void>& outcome) {
  field_reader in{object, from == sender::file ? "a check" : "the body", outcome};
  catalog::put_check edit{in.text("ServiceID")};
  const auto name = in.text("Name");
  in.require(!name.empty(), "Name", "given");
  edit.check = read_check(in, /*id=*/name, name, from);
  return edit;
}

/// Reads a check of `/v1/catalog/register`. Muster never runs such a check, so its `Definition` is ignored.
catalog::put_check read_catalog_check(const json::value& object, result<void>& outcome) {
  field_reader in{object, "a check", outcome};
  catalog::put_check edit{in.text("ServiceID")};
  const auto name = in.text("Name");
  edit.check.definition = {in.text("CheckID", name), name, in.text("Notes"), catalog::check_kind::external};
  edit.check.last = {in.status("critical"), catalog::to_check_output(in.text("Output")), /*is_initial=*/false};
  in.ignore({"Node", "ServiceName", "ServiceTags", "Type", "Definition", "Interval", "Timeout", "CreateIndex",
             "ModifyIndex"});
  ignore_default_tenancy(in);
  in.refuse_unread();
  return edit;
}

/// Parses the body as JSON, and returns what `read` extracts from it, or the first error.
template <typename Read>
auto read_body(std::string_view body, const Read& read) {
  result<void> outcome;
  const auto document = parse_body(body, outcome);
  auto content = read(document, outcome);
  return outcome.transform([&] { return std::move(content); });
}

}  // namespace

result<void> check_datacenter(std::string_view wanted, std::string_view own) {
  if (wanted.empty() || in_lower_case(wanted) == own) return {};
  return fail(errc::not_found,
              "the requested datacenter is unknown: the only datacenter is '{}'; Muster.Agent.Services.Datacenter or "
              "Muster.Registry.Services.Datacenter sets its name",
              own);
}

result<catalog::registration> read_service_body(std::string_view body) {
  return read_body(body, [](const json::value& document, auto& outcome) {
    return read_service(document, sender::request, outcome);
  });
}

result<catalog::put_check> read_check_body(std::string_view body) {
  return read_body(body, [](const json::value& document, auto& outcome) {
    return read_separate_check(document, sender::request, outcome);
  });
}

result<catalog::register_external> read_catalog_body(std::string_view body, std::string_view datacenter) {
  return read_body(body, [&](const json::value& document, result<void>& outcome) {
    field_reader in{document, "the body", outcome};
    catalog::register_external edit{{.name = in.text("Node"), .address = in.text("Address"), .id = in.text("ID")},
                                    in.flag("SkipNodeUpdate")};
    in.require(!edit.host.name.empty(), "Node", "given");
    in.require(edit.keeps_host || !edit.host.address.empty(), "Address", "given");
    in.read("NodeMeta", edit.host.meta);
    in.read("TaggedAddresses", edit.host.tagged_addresses);
    if (const auto& service = in.take("Service"); !is_blank(service)) {
      field_reader fields{service, "Service", outcome};
      edit.instance = read_instance(fields, "Service", outcome);
      if (outcome) outcome = check_limits(edit.instance->instance);
      fields.ignore({"CreateIndex", "ModifyIndex", "ContentHash", "Datacenter"});
      fields.refuse_unread();
    }
    for (const auto* check : in.objects("Check", "Checks")) edit.checks.push_back(read_catalog_check(*check, outcome));
    if (const auto wanted = in.text("Datacenter"); outcome) outcome = check_datacenter(wanted, datacenter);
    in.ignore({"WriteRequest", "Token", "Locality"});
    ignore_default_tenancy(in);
    in.refuse_unread();
    return edit;
  });
}

result<catalog::deregister_external> read_catalog_removal(std::string_view body, std::string_view datacenter) {
  return read_body(body, [&](const json::value& document, result<void>& outcome) {
    field_reader in{document, "the body", outcome};
    catalog::deregister_external edit{in.text("Node"), in.text("ServiceID"), in.text("CheckID")};
    in.require(!edit.host.empty(), "Node", "given");
    if (const auto wanted = in.text("Datacenter"); outcome) outcome = check_datacenter(wanted, datacenter);
    in.ignore({"Address", "WriteRequest", "Token"});
    ignore_default_tenancy(in);
    in.refuse_unread();
    return edit;
  });
}

result<catalog::registration> read_service_object(const json::value& object) {
  result<void> outcome;
  auto record = read_service(object, sender::file, outcome);
  return outcome.transform([&] { return std::move(record); });
}

result<catalog::put_check> read_check_object(const json::value& object) {
  result<void> outcome;
  auto edit = read_separate_check(object, sender::file, outcome);
  return outcome.transform([&] { return std::move(edit); });
}

result<catalog::report_check> read_update_body(std::string_view check_id, std::string_view body) {
  result<void> outcome;
  const auto document = parse_body(body, outcome);
  field_reader in{document, "the body", outcome};
  catalog::report_check edit{std::string{check_id}, in.status(""), catalog::to_check_output(in.text("Output"))};
  in.refuse_unread();
  if (!outcome) return fail(outcome.error());
  return edit;
}

}  // namespace muster::grid::front_end::consul
