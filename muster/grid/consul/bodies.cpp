#include "muster/grid/consul/bodies.hpp"

#include <boost/json/parse.hpp>
#include <chrono>
#include <map>
#include <utility>
#include <vector>
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/grid/catalog/registration_rules.hpp"

namespace muster::consul {
namespace {

namespace json = boost::json;

bool is_blank(const json::value& value) {
  if (const auto* members = value.if_object()) {
    return std::all_of(members->begin(), members->end(), [](const auto& member) { return is_blank(member.value()); });
  }
  return value.is_null() || value == "" || value == 0 || value == false || value == json::array();
}

std::string field_key(std::string_view name) {
  auto key = in_lower_case(name);
  std::erase(key, '_');
  return key;
}

/// The fields of one object. The first error goes to `outcome`, so a caller reads all and checks once.
class field_reader {
 public:
  field_reader(const json::value& object, std::string_view subject, result<void>& outcome) : outcome_{outcome} {
    if (!require(object.is_object() || object.is_null(), subject, "a JSON object") || object.is_null()) return;
    for (const auto& member : object.get_object()) unread_[field_key(member.key())] = &member;
  }

  /// Null if the field is missing.
  const json::value& take(std::string_view name) {
    static const json::value missing;
    const auto found = unread_.extract(field_key(name));
    return found ? found.mapped()->value() : missing;
  }
  template <typename Value>
  void read(std::string_view name, Value& to) {
    if (const auto& from = take(name); !from.is_null()) convert(from, name, to);
  }
  std::string text(std::string_view name, const std::string& otherwise = {}) {
    std::string out;
    read(name, out);
    return out.empty() ? otherwise : out;
  }
  bool flag(std::string_view name) {
    const auto& from = take(name);
    return require(from.is_null() || from.is_bool(), name, "true or false") && from == true;
  }
  std::int64_t time_ms(std::string_view name) {
    const auto& from = take(name);
    if (is_blank(from)) return 0;
    const auto time = from.is_int64() ? duration{from.get_int64()}
                                      : parse_go_duration(from.is_string() ? std::string_view{from.get_string()} : "");
    return require(time >= duration{}, name, "a time such as 10s or 1m30s") ? *time / std::chrono::milliseconds{1} : 0;
  }
  catalog::health status(const std::string& otherwise) {
    const auto parsed = catalog::parse_health(text("Status", otherwise));
    return require(parsed.has_value(), "Status", "passing, warning or critical") ? *parsed : catalog::health::critical;
  }

  bool require(bool holds, std::string_view name, std::string_view expected) {
    if (!holds && outcome_) outcome_ = fail(errc::invalid_argument, "{} must be {}", name, expected);
    return holds;
  }
  void refuse_unread(std::string_view hint = {}) {
    for (const auto& [key, member] : unread_) {
      if (is_blank(member->value()) || !outcome_) continue;
      outcome_ = fail(errc::invalid_argument, "Muster does not support the field '{}'{}",
                      std::string_view{member->key()}.substr(0, 100), hint);
    }
  }

 private:
  void convert(const json::value& from, std::string_view name, std::string& to) {
    if (require(from.is_string(), name, "text")) to = std::string_view{from.get_string()};
  }
  void convert(const json::value& from, std::string_view name, std::uint16_t& to) {
    if (!require(from.is_int64() && std::in_range<std::uint16_t>(from.get_int64()), name, "a number from 0 to 65535")) {
      return;
    }
    to = static_cast<std::uint16_t>(from.get_int64());
  }
  void convert(const json::value& from, std::string_view name, std::vector<std::string>& to) {
    if (!require(from.is_array(), name, "a list")) return;
    for (const auto& item : from.get_array()) convert(item, name, to.emplace_back());
  }
  template <typename Value>
  void convert(const json::value& from, std::string_view name, std::map<std::string, Value>& to) {
    if (!require(from.is_object(), name, "a JSON object")) return;
    for (const auto& member : from.get_object()) {
      convert(member.value(), fmt::format("each value of {}", name), to[std::string{member.key()}]);
    }
  }

  result<void>& outcome_;
  std::map<std::string, const json::key_value_pair*> unread_;
};

json::value parse_body(std::string_view body, result<void>& outcome) {
  constexpr std::size_t body_bytes_max = std::size_t{512} << 10U;
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (body.starts_with(byte_order_mark)) body.remove_prefix(byte_order_mark.size());
  json::error_code failure;
  auto parsed = json::parse(body.size() <= body_bytes_max ? body : "", failure);
  if (failure) {
    outcome = fail(errc::invalid_argument, "the body must be JSON in UTF-8, of at most {} bytes", body_bytes_max);
  }
  return parsed;
}

void read_http_fields(field_reader& in, catalog::check_definition& check) {
  check.method = in.text("Method");
  check.body = in.text("Body");
  check.verifies_tls = !in.flag("TLSSkipVerify");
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

catalog::service_check read_check(field_reader& in, const std::string& id, const std::string& name) {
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
  const auto url = in.text("HTTP");
  const auto port = in.text("TCP");
  const auto ttl_ms = in.time_ms("TTL");
  in.refuse_unread("; a check has a TTL, HTTP or TCP, and runs no script");
  check.kind = !url.empty() ? http : !port.empty() ? tcp : ttl;
  check.target = url + port;
  const bool has_its_time = (ttl_ms != 0) == (check.kind == ttl) && (check.interval_ms == 0) == (check.kind == ttl);
  in.require(has_its_time && (url.empty() || port.empty()), "a check", "a TTL, or else HTTP or TCP with an Interval");
  check.interval_ms += ttl_ms;
  return {std::move(check), {status}};
}

void read_checks(field_reader& in, catalog::registration& record, result<void>& outcome) {
  std::vector<const json::value*> given{&in.take("Check")};
  if (const auto& more = in.take("Checks"); !more.is_null() && in.require(more.is_array(), "Checks", "a list")) {
    for (const auto& check : more.get_array()) given.push_back(&check);
  }
  std::erase_if(given, [](const json::value* check) { return is_blank(*check); });
  if (outcome) outcome = check_limits(record.instance);  // each check copies the id and the name
  for (std::size_t i = 0; i < given.size() && outcome; ++i) {
    field_reader fields{*given[i], "a check", outcome};
    const auto id = "service:" + record.instance.id + (given.size() > 1 ? fmt::format(":{}", i + 1) : "");
    record.checks.push_back(read_check(fields, id, fmt::format("Service '{}' check", record.instance.name)));
  }
}

}  // namespace

result<catalog::registration> read_service_body(std::string_view body) {
  result<void> outcome;
  const auto document = parse_body(body, outcome);
  field_reader in{document, "the body", outcome};
  if (!is_blank(in.take("Kind")) || !is_blank(in.take("Connect")) || !is_blank(in.take("Proxy"))) {
    return fail(errc::unsupported, "Muster has no service mesh, so a service has no Kind, Connect or Proxy");
  }
  catalog::registration record{{.name = in.text("Name"), .address = in.text("Address")}};
  record.instance.id = in.text("ID", record.instance.name);
  in.read("Port", record.instance.port);
  in.read("Tags", record.instance.tags);
  in.read("Meta", record.instance.meta);
  record.allows_tag_override = in.flag("EnableTagOverride");
  if (const auto& given = in.take("Weights"); !is_blank(given)) {
    field_reader weights{given, "Weights", outcome};
    weights.read("Passing", record.passing_weight);
    weights.read("Warning", record.warning_weight);
    weights.refuse_unread();
  }
  read_checks(in, record, outcome);
  (void)in.take("Token");  // an agent would present it to its servers
  in.refuse_unread();
  if (!outcome) return fail(outcome.error());
  return record;
}

result<catalog::put_check> read_check_body(std::string_view body) {
  result<void> outcome;
  const auto document = parse_body(body, outcome);
  field_reader in{document, "the body", outcome};
  catalog::put_check edit{in.text("ServiceID")};
  const auto name = in.text("Name");
  in.require(!name.empty(), "Name", "given");
  in.require(!edit.instance.empty(), "ServiceID", "given, because Muster has no checks of whole nodes");
  edit.check = read_check(in, /*id=*/name, name);
  if (!outcome) return fail(outcome.error());
  return edit;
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

std::optional<duration> parse_go_duration(std::string_view text) {
  constexpr std::string_view digits = "0123456789.";
  if (text == "0") return duration{};
  duration total{};
  do {
    const auto unit = text.find_first_not_of(digits);
    const auto part = text.substr(0, text.find_first_of(digits, unit));
    const auto time = unit != text.npos ? parse_duration(part) : std::nullopt;
    if (!time || *time > duration::max() - total) return std::nullopt;
    total += *time;
    text.remove_prefix(part.size());
  } while (!text.empty());
  return total;
}

}  // namespace muster::consul
