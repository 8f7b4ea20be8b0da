#include "muster/grid/front_end/audit_log.hpp"

#include <algorithm>
#include <chrono>

#include "muster/base/json_output.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/front_end/api/texts.hpp"
#include "muster/grid/replication/store/event_index.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::front_end {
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
    line += serialize_json(api::to_json_text(text));
  }
}

void append_member(std::string& line, std::string_view name, std::uint64_t number) {
  if (number != 0) line.append(",\"").append(name).append("\":").append(std::to_string(number));
}

}  // namespace

result<api::event_page> read_event_page(const std::filesystem::path& directory, std::string_view cursor,
                                        std::string_view since) {
  constexpr std::size_t page_lines_max = 2000;
  // Limit the time spent on skipping old events. That is slow in files without an index, and blocks other requests.
  const auto skip_deadline = os::now() + std::chrono::milliseconds{50};
  replication::event_file_reader files{directory};
  if (cursor == "recent") {
    files.seek_from_end(std::uint64_t{256} << 10U);
  } else if (!cursor.empty()) {
    const auto file = config::parse_integer(cursor.substr(0, cursor.find(':'))).value_or(-1);
    const auto offset = config::parse_integer(cursor.substr(cursor.find(':') + 1)).value_or(-1);
    if (file < 0 || offset < 0) {
      return fail(errc::invalid_argument, "the cursor is not valid; use one from an earlier answer, or omit it");
    }
    files.seek(static_cast<std::uint64_t>(file), static_cast<std::uint64_t>(offset));
  }
  api::event_page page;
  while (page.lines.size() < page_lines_max) {
    auto line = files.next_line();
    if (!line) return fail(std::move(line).error());
    page.is_at_end = !line->has_value();
    if (page.is_at_end) break;
    if (replication::is_event_before(**line, since)) {
      files.skip_before(since);
      if (os::now() >= skip_deadline) break;
    } else {
      page.lines.push_back(std::move(**line));
    }
  }
  const auto [file, offset] = files.position();
  page.cursor = fmt::format("{}:{}", file, offset);
  page.has_gap = files.take_missed_files() != 0;
  return page;
}

void audit_log::append(std::span<const registry::audit_record> records) {
  const auto wall_time = std::chrono::system_clock::now().time_since_epoch();
  const auto monotonic_now = os::now();
  std::string lines;
  for (const auto& record : records) {
    const auto time_ms = (wall_time - (monotonic_now - record.time)) / std::chrono::milliseconds{1};
    lines.append(R"({"time":")").append(api::to_time_text(time_ms)).append("\"");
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
  if (was_failing) return;
  log_.write(event{severity::error, "event_log_failed"}.with(
      "message", fmt::format("{}; events are lost until the event log can be written again", written.error().message)));
}

}  // namespace muster::grid::front_end
