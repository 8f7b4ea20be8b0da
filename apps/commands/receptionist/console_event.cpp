#include "apps/commands/receptionist/console_event.hpp"

#include <array>
#include <chrono>

#include <fmt/format.h>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "muster/base/json_output.hpp"

namespace muster::apps {
namespace {

namespace json = boost::json;

std::int64_t microseconds(duration elapsed) {
  return std::chrono::duration_cast<std::chrono::microseconds>(elapsed).count();
}

std::string_view view(const json::string& text) { return {text.data(), text.size()}; }

/// Quotes the text if it is empty or contains a special character, such as a space, `=` or a bracket.
std::string field_text(std::string_view text) {
  const bool is_plain =
      !text.empty() && text.find_first_of(" \"\\=[](),") == std::string_view::npos && !has_control_character(text);
  return is_plain ? std::string{text} : serialize_json(json::value(json::string_view{text.data(), text.size()}));
}

std::string field_text(const json::value& value);

/// Shows an actor ref as `A/user/laser(muster.echo)`: its node, its path and, if present, its message type. Shows a
/// cluster member as `B(unreachable)`, and any other object as `(key=value ...)`.
std::string field_text(const json::object& object) {
  if (const auto* path = object.if_contains("path")) {
    const auto* node = object.if_contains("node");
    std::string out = field_text(
        fmt::format("{}{}", node != nullptr ? view(node->as_string()) : std::string_view{}, view(path->as_string())));
    const auto* type = object.if_contains("type");
    if (type != nullptr && !type->as_string().empty()) out += fmt::format("({})", field_text(view(type->as_string())));
    return out;
  }
  if (const auto* status = object.if_contains("status")) {
    return fmt::format("{}({})", field_text(object.at("node")), view(status->as_string()));
  }
  std::string out;
  for (const auto& [key, value] : object) {
    out += fmt::format("{}{}={}", out.empty() ? "" : " ", std::string_view{key.data(), key.size()}, field_text(value));
  }
  return "(" + out + ")";
}

std::string field_text(const json::array& array) {
  std::string out;
  for (const auto& element : array) out += (out.empty() ? "" : " ") + field_text(element);
  return "[" + out + "]";
}

std::string field_text(const json::value& value) {
  if (value.is_string()) return field_text(view(value.get_string()));
  if (value.is_object()) return field_text(value.get_object());
  if (value.is_array()) return field_text(value.get_array());
  return serialize_json(value);
}

std::string_view colour_of(const console_event& entry) {
  constexpr std::string_view red = "\x1b[31m";
  constexpr std::string_view green = "\x1b[32m";
  constexpr std::string_view yellow = "\x1b[33m";
  constexpr std::string_view bold = "\x1b[1m";
  for (const std::string_view name : {"error", "refused", "rejected", "lost", "left"}) {
    if (entry.name == name) return red;
  }
  if (entry.name == "dead_letter" || entry.name == "terminated") return yellow;
  if (entry.name == "joined" || entry.name == "received") return green;
  return bold;
}

}  // namespace

json::string to_json_digits(std::uint64_t number) { return json::string(fmt::format("{}", number)); }

json::object to_json(const actor_address& address) {
  json::object out;
  out["node"] = grid::front_end::api::to_json_text(address.node.name);
  out["node_incarnation"] = to_json_digits(address.node.incarnation.value());
  out["path"] = grid::front_end::api::to_json_text(address.path);
  out["incarnation"] = to_json_digits(address.incarnation.value());
  return out;
}

json::object to_json(const actor_node& node) {
  json::object out;
  out["node"] = grid::front_end::api::to_json_text(node.name);
  out["incarnation"] = to_json_digits(node.incarnation.value());
  return out;
}

json::object member_fields(std::string_view status, const actor_node& node, std::string_view address) {
  json::object out;
  out["status"] = json::string_view{status.data(), status.size()};
  for (const auto& [key, value] : to_json(node)) out[key] = value;
  out["address"] = grid::front_end::api::to_json_text(address);
  return out;
}

json::object listing_fields(const any_listing& listing, const json::object& extra_fields) {
  json::array refs;
  json::array all_refs;
  for (const auto& registration : listing.entries()) {
    json::object entry = to_json(registration.ref.address());
    entry["type"] = grid::front_end::api::to_json_text(registration.type);
    if (registration.is_reachable) refs.push_back(entry);
    all_refs.push_back(std::move(entry));
  }
  json::object fields;
  fields["key"] = grid::front_end::api::to_json_text(listing.key.id());
  for (const auto& [key, value] : extra_fields) fields[key] = value;
  fields["refs"] = std::move(refs);
  fields["all_refs"] = std::move(all_refs);
  fields["complete"] = listing.is_complete();
  return fields;
}

std::string to_json_line(const console_event& entry, instant now) {
  json::object line;
  line.reserve(entry.fields.size() + 2);
  line["event"] = json::string_view{entry.name.data(), entry.name.size()};
  for (const auto& [key, value] : entry.fields) line[key] = value;
  line["t_us"] = microseconds(now.time_since_epoch());
  return serialize_json(line);
}

std::string to_text_line(const console_event& entry, instant now, const text_style& style) {
  const std::int64_t elapsed_us = microseconds(now - style.start_time);
  std::string out = fmt::format("{:4}.{:06}  ", elapsed_us / 1'000'000, elapsed_us % 1'000'000);
  out += style.has_colours ? fmt::format("{}{:<12}\x1b[0m", colour_of(entry), entry.name)
                           : fmt::format("{:<12}", entry.name);
  for (const auto& [key, value] : entry.fields) {
    // The help text has several lines, so it starts on a new line.
    if (entry.name == "help") return out + "\n" + std::string{view(value.as_string())};
    out += fmt::format(" {}={}", std::string_view{key.data(), key.size()}, field_text(value));
  }
  return out;
}

}  // namespace muster::apps
