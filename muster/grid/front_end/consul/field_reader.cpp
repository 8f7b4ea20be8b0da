#include "muster/grid/front_end/consul/field_reader.hpp"

#include <algorithm>
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::grid::front_end::consul {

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

json::value parse_body(std::string_view body, result<void>& outcome) {
  body = without_byte_order_mark(body);
  auto parsed = body.size() <= body_bytes_max ? api::parse_json_body(body)
                                              : fail(errc::limit_exceeded, "the body has {} bytes, but the limit is {}",
                                                     body.size(), body_bytes_max);
  if (parsed) return *std::move(parsed);
  outcome = fail(parsed.error());
  return nullptr;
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

}  // namespace muster::grid::front_end::consul
