#include "muster/grid/catalog/registration_rules.hpp"

#include <fmt/ranges.h>
#include <chrono>
#include <set>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::string_view maintenance_prefix = "_service_maintenance:";
constexpr std::size_t tagged_addresses_max = 16;
constexpr std::size_t check_name_bytes_max = 512;
constexpr std::int64_t time_ms_max = std::chrono::milliseconds{std::chrono::days{3650}}.count();
constexpr std::size_t request_bytes_max = 8192;

result<void> check_command(const std::vector<std::string>& command) {
  const auto whole = fmt::to_string(fmt::join(command, " "));
  if (!command.empty() && !command.front().empty() && whole.size() <= request_bytes_max && !whole.contains('\0')) {
    return {};
  }
  return fail(errc::invalid_argument,
              "a script check needs a program, and its arguments may have at most {} bytes and no NUL character",
              request_bytes_max);
}

result<void> check_request(const check_definition& check) {
  if (const auto& name = check.at_agent.tls_server_name;
      name.size() > service_name_bytes_max || !is_word_with("-_.:", name)) {
    return fail(errc::invalid_argument, "a check's TLSServerName must be a host name");
  }
  if (!target_of(check)) {
    return fail(
        errc::invalid_argument,
        "an HTTP check needs a URL such as http://10.0.0.1:8080/health, and a TCP or gRPC check needs HOST:PORT");
  }
  if (!is_word_with("", check.method)) {
    return fail(errc::invalid_argument, "a check's method must be one word, such as GET or POST");
  }
  std::size_t total = check.method.size() + check.body.size();
  for (const auto& header : check.headers) {
    if (auto valid = check_line("a check's header", header, request_bytes_max); !valid) return valid;
    total += header.size() + 2;
  }
  if (total <= request_bytes_max) return {};
  return fail(errc::invalid_argument, "a check's headers and body may have at most {} bytes", request_bytes_max);
}

result<void> check_one(const service_check& whole, std::string_view instance_id) {
  const auto& check = whole.definition;
  const bool is_maintenance = check.kind == check_kind::maintenance;
  const bool is_reserved = check.id.starts_with(maintenance_prefix) || check.id == maintenance_id_of(instance_id);
  if (is_maintenance ? check.id != maintenance_id_of(instance_id) : check.id.empty() || is_reserved) {
    return fail(errc::invalid_argument,
                "a check's id is missing or reserved: ids such as {}ID are reserved for maintenance",
                maintenance_prefix);
  }
  if (auto valid = check_line("a check's id", check.id, check_name_bytes_max); !valid) return valid;
  if (auto valid = check_line("a check's name", check.name, check_name_bytes_max); !valid) return valid;
  if (check.notes != to_check_output(check.notes) || whole.last.output != to_check_output(whole.last.output)) {
    return fail(errc::invalid_argument,
                "a check's notes and output, and a reason for maintenance, may each have at most {} bytes of UTF-8",
                check_output_bytes_max);
  }
  if (is_maintenance || check.kind == check_kind::external) return {};
  const auto [least, most] = std::minmax({check.interval_ms, check.timeout_ms, check.remove_after_ms});
  if (check.interval_ms < check_interval_ms_min || least < 0 || most > time_ms_max) {
    return fail(
        errc::invalid_argument,
        "a check needs a TTL or an interval of at least {}ms, and its durations must be between zero and ten years",
        check_interval_ms_min);
  }
  if (check.kind == check_kind::script) return check_command(check.at_agent.command);
  if (check.kind != check_kind::ttl) return check_request(check);
  if (check.target.empty() && check.method.empty() && check.headers.empty() && check.body.empty()) return {};
  return fail(errc::invalid_argument, "a TTL check cannot have a target, a method, headers or a body");
}

result<void> check_tagged_address(const std::string& tag, const std::string& address, std::size_t count) {
  if (count > tagged_addresses_max) {
    return fail(errc::invalid_argument, "the registration has {} tagged addresses, but at most {} are allowed", count,
                tagged_addresses_max);
  }
  if (auto valid = check_line("the tag of an address", tag, service_name_bytes_max); !valid) return valid;
  return check_line("a tagged address", address, service_name_bytes_max);
}

result<void> check_all(const std::vector<service_check>& checks, std::string_view instance_id, std::size_t count_max) {
  std::set<std::string_view> ids;
  std::size_t count = 0;
  for (const auto& check : checks) {
    if (check.definition.kind != check_kind::maintenance && ++count > count_max) {
      return fail(errc::invalid_argument, "too many health checks: {} may have at most {} checks",
                  instance_id.empty() ? "a node" : "an instance", count_max);
    }
    if (auto valid = check_one(check, instance_id); !valid) return valid;
    if (!ids.insert(check.definition.id).second) {
      return fail(errc::invalid_argument, "two checks have the id '{}'; give each check its own id",
                  check.definition.id);
    }
  }
  return {};
}

}  // namespace

result<void> check_rules(const registration& wanted) {
  if (auto valid = check_limits(wanted.instance); !valid) return valid;
  if (wanted.instance.id.empty() || wanted.address().empty() || !is_word_with(".:-_", wanted.caller)) {
    return fail(errc::invalid_argument, "an instance needs an id and an address");
  }
  if (wanted.passing_weight == 0) {
    return fail(errc::invalid_argument, "an instance's passing weight must be at least 1");
  }
  for (const auto& [tag, tagged] : wanted.tagged_addresses) {
    if (auto valid = check_tagged_address(tag, tagged.address, wanted.tagged_addresses.size()); !valid) return valid;
  }
  return check_rules(wanted.checks, wanted.instance.id);
}

result<void> check_rules(const host& wanted) {
  if (wanted.name.empty() || wanted.address.empty()) {
    return fail(errc::invalid_argument, "a node needs a name and an address");
  }
  if (auto valid = check_line("a node's name", wanted.name, service_name_bytes_max); !valid) return valid;
  // Check the host's address, id and metadata as if they were an instance's, because the limits are the same.
  if (auto valid = check_limits({.name = "node", .address = wanted.address, .id = wanted.id, .meta = wanted.meta});
      !valid) {
    return valid;
  }
  for (const auto& [tag, address] : wanted.tagged_addresses) {
    if (auto valid = check_tagged_address(tag, address, wanted.tagged_addresses.size()); !valid) return valid;
  }
  return check_all(wanted.checks, /*instance_id=*/{},
                   wanted.role == host_role::external ? checks_max : machine_checks_max);
}

result<void> check_rules(const std::vector<service_check>& checks, std::string_view instance_id) {
  return check_all(checks, instance_id, instance_id.empty() ? machine_checks_max : checks_max);
}

std::string maintenance_id_of(std::string_view instance_id) {
  return instance_id.empty() ? "_node_maintenance" : fmt::format("{}{}", maintenance_prefix, instance_id);
}

service_check without_request(const service_check& check) {
  const auto& whole = check.definition;
  check_definition shown{whole.id, whole.name, whole.notes, whole.kind, whole.interval_ms, whole.remove_after_ms};
  shown.target = whole.target.substr(0, whole.target.find('?'));
  if (whole.kind == check_kind::script) {
    shown.kind = check_kind::external;
    shown.target = to_string(check_kind::script);
  }
  return {std::move(shown), check.last};
}

std::string_view kind_name_of(const check_definition& check) {
  const bool is_script = check.kind == check_kind::external && check.target == to_string(check_kind::script);
  return to_string(is_script ? check_kind::script : check.kind);
}

std::string to_check_output(std::string_view text) {
  constexpr std::size_t character_bytes_max = 4;
  const auto escaped = escape_invalid_utf8(text.substr(0, check_output_bytes_max + character_bytes_max));
  return escaped.substr(0, utf8_prefix_length(std::string_view{escaped}.substr(0, check_output_bytes_max)));
}

std::optional<descriptor::health_check> target_of(const check_definition& check) {
  if (check.kind == check_kind::tcp) {
    return descriptor::parse_check_target((check.target.starts_with(':') ? "tcp:localhost" : "tcp:") + check.target);
  }
  const bool has_scheme = check.kind == check_kind::http || check.kind == check_kind::grpc;
  if (!has_scheme || !check.target.starts_with(to_string(check.kind))) return std::nullopt;
  return descriptor::parse_check_target(check.target);
}

}  // namespace muster::grid::catalog
