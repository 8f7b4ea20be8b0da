#include "muster/grid/catalog/registration_rules.hpp"

#include <chrono>
#include "muster/base/ascii.hpp"
#include "muster/base/utf8.hpp"

namespace muster::catalog {
namespace {

constexpr std::size_t checks_max = 16;
constexpr std::size_t check_name_bytes_max = 512;
constexpr std::int64_t interval_ms_min = 100;
constexpr std::int64_t time_ms_max = std::chrono::milliseconds{std::chrono::days{3650}}.count();

result<void> check_request(const check_definition& check) {
  constexpr std::size_t request_bytes_max = 8192;
  if (!target_of(check)) {
    return fail(errc::invalid_argument,
                "a check of HTTP needs a URL such as http://10.0.0.1:8080/health, and one of TCP needs HOST:PORT");
  }
  if (!is_word_with("", check.method)) return fail(errc::invalid_argument, "a check's method must be one word");
  std::size_t total = check.method.size() + check.body.size();
  for (const auto& header : check.headers) {
    if (auto valid = check_line("a check's header", header, request_bytes_max); !valid) return valid;
    total += header.size() + 2;
  }
  if (total <= request_bytes_max) return {};
  return fail(errc::invalid_argument, "a check's headers and body may have at most {} bytes", request_bytes_max);
}

result<void> check_one(const service_check& whole, const std::string& instance_id) {
  const auto& check = whole.definition;
  const bool is_maintenance = check.kind == check_kind::maintenance;
  if (is_maintenance ? check.id != std::string{maintenance_prefix} + instance_id
                     : check.id.empty() || check.id.starts_with(maintenance_prefix)) {
    return fail(errc::invalid_argument, "a check needs an id, and {}ID is for maintenance", maintenance_prefix);
  }
  if (auto valid = check_line("a check's id", check.id, check_name_bytes_max); !valid) return valid;
  if (auto valid = check_line("a check's name", check.name, check_name_bytes_max); !valid) return valid;
  if (check.notes != to_check_output(check.notes) || whole.last.output != to_check_output(whole.last.output)) {
    return fail(errc::invalid_argument, "notes, reasons and output may have at most {} bytes of UTF-8",
                check_output_bytes_max);
  }
  if (is_maintenance) return {};
  const auto [least, most] = std::minmax({check.interval_ms, check.timeout_ms, check.remove_after_ms});
  if (check.interval_ms < interval_ms_min || least < 0 || most > time_ms_max) {
    return fail(errc::invalid_argument,
                "a check needs a TTL or an interval of at least {}ms, and no time above ten years", interval_ms_min);
  }
  if (check.kind != check_kind::ttl) return check_request(check);
  if (check.target.empty() && check.method.empty() && check.headers.empty() && check.body.empty()) return {};
  return fail(errc::invalid_argument, "a check with a TTL sends no request");
}

}  // namespace

result<void> check_rules(const registration& wanted) {
  if (auto valid = check_limits(wanted.instance); !valid) return valid;
  if (wanted.instance.id.empty() || wanted.address().empty() || !is_word_with(".:-_", wanted.caller)) {
    return fail(errc::invalid_argument, "an instance needs an id and an address");
  }
  if (wanted.passing_weight == 0) return fail(errc::invalid_argument, "the passing weight must be at least 1");
  std::size_t count = 0;
  for (const auto& check : wanted.checks) {
    if (check.definition.kind != check_kind::maintenance && ++count > checks_max) {
      return fail(errc::invalid_argument, "an instance may have at most {} checks", checks_max);
    }
    if (auto valid = check_one(check, wanted.instance.id); !valid) return valid;
    if (wanted.find_check(check.definition.id) != &check) {
      return fail(errc::invalid_argument, "two checks have the id '{}'", check.definition.id);
    }
  }
  return {};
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
  if (check.kind != check_kind::http || !check.target.starts_with("http")) return std::nullopt;
  return descriptor::parse_check_target(check.target);
}

}  // namespace muster::catalog
