#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/grid/front_end/consul/bodies.hpp"

/// Reads the JSON that Consul's clients send. Internal to this directory.
namespace muster::grid::front_end::consul {

namespace json = boost::json;

/// Whether the value is equivalent to a missing field: null, zero, false or empty.
[[nodiscard]] bool is_blank(const json::value& value);
/// Normalises a field's name for comparison, so that case and underscores do not matter.
[[nodiscard]] std::string field_key(std::string_view name);
/// Parses a request's body as JSON. On failure, it stores the error in `outcome`.
[[nodiscard]] json::value parse_body(std::string_view body, result<void>& outcome);

/// Reads the fields of one JSON object. The first error goes to `outcome`, so a caller can read all and check once.
class field_reader {
 public:
  field_reader(const json::value& object, std::string_view subject, result<void>& outcome) : outcome_{outcome} {
    if (!require(object.is_object() || object.is_null(), subject, "a JSON object") || object.is_null()) return;
    for (const auto& member : object.get_object()) unread_[field_key(member.key())] = &member;
  }

  /// Returns the field's value and marks it as read. A missing field yields JSON null.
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

  /// The objects in the field `single` and in the list `plural`, without the blank ones.
  std::vector<const json::value*> objects(std::string_view single, std::string_view plural) {
    std::vector<const json::value*> out{&take(single)};
    if (const auto& more = take(plural); !more.is_null() && require(more.is_array(), plural, "a list")) {
      for (const auto& one : more.get_array()) out.push_back(&one);
    }
    std::erase_if(out, [](const json::value* one) { return is_blank(*one); });
    return out;
  }
  void ignore(std::initializer_list<std::string_view> names) {
    for (const auto name : names) unread_.erase(field_key(name));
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
    if (!from.is_null() && require(from.is_string(), name, "text")) to = std::string_view{from.get_string()};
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
  void convert(const json::value& from, std::string_view name, catalog::tagged_address& to) {
    field_reader fields{from, name, outcome_};
    fields.read("Address", to.address);
    fields.read("Port", to.port);
    fields.refuse_unread();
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

}  // namespace muster::grid::front_end::consul
