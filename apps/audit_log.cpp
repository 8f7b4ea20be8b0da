#include "apps/audit_log.hpp"

#include <algorithm>
#include <chrono>

#include <boost/json/serialize.hpp>

#include "apps/json_text.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

// Each string in a record is cut to this size. The log's size is limited, so a few huge names from one client could
// otherwise push out all other records.
constexpr std::size_t audit_text_bytes_max = 1024;

// Both overloads append `,"name":value`, unless the value is empty or zero. They write the text directly, which
// is faster than building a `boost::json::object` for every change to the registry.
void append_member(std::string& line, std::string_view name, std::string_view text) {
  if (text.empty()) return;
  text = text.substr(0, audit_text_bytes_max);
  line.append(",\"").append(name).append("\":");
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; })) {
    line.append("\"").append(text).append("\"");
  } else {
    line += boost::json::serialize(to_json_text(text));
  }
}

void append_member(std::string& line, std::string_view name, std::uint64_t number) {
  if (number != 0) line.append(",\"").append(name).append("\":").append(std::to_string(number));
}

}  // namespace

std::string to_event_time(std::int64_t time_ms) {
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds{time_ms}};
  const auto midnight = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date{midnight};
  const std::chrono::hh_mm_ss clock{time - midnight};
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
}

void audit_log::append(std::span<const registry::audit_record> records) {
  const auto wall_time = std::chrono::system_clock::now().time_since_epoch();
  const auto monotonic_now = os::now();
  std::string lines;
  for (const auto& record : records) {
    const auto time_ms = (wall_time - (monotonic_now - record.time)) / std::chrono::milliseconds{1};
    lines.append(R"({"time":")").append(to_event_time(time_ms)).append("\"");
    append_member(lines, "event", record.action);
    append_member(lines, "subject", record.subject);
    append_member(lines, "user", record.caller.user);
    append_member(lines, "session", record.caller.id.value());
    append_member(lines, "address", record.caller.address);
    append_member(lines, "serial", record.serial.value());
    append_member(lines, "detail", record.detail);
    if (!record.is_confirmed) append_member(lines, "outcome", "unknown");
    lines += "}\n";
  }
  const auto written = files_.append(lines);
  const bool was_failing = std::exchange(is_failing_, !written);
  if (written) return;
  metrics_.events_lost.add(records.size());
  if (!was_failing) log_.write(event{severity::error, "event_log_failed"}.with("message", written.error().message));
}

}  // namespace muster::apps
