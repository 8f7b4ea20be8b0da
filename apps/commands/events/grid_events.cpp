#include "apps/commands/events/grid_events.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "apps/commands/operate/terminal.hpp"
#include "muster/os/clock.hpp"

namespace muster::apps {
namespace {

/// The delay before an unreadable log is tried again. It is long, because each attempt can hold up the other logs.
constexpr std::chrono::seconds unread_log_retry_delay{10};
constexpr std::time_t duplicate_window_s = 30;

}  // namespace

grid_events::grid_events(const operate::api_client& registry, std::string since, warning_sink warn)
    : registry_{registry}, since_{std::move(since)}, warn_{std::move(warn)}, logs_(1) {}

result<void> grid_events::include_all_replicas() {
  const auto status = registry_.call("GET", {"status"});
  if (!status) return fail(status.error());
  logs_.clear();
  for (const auto& replica : status->at("replicas").as_array()) {
    logs_.push_back({operate::field(replica, "name")});
  }
  return {};
}

result<std::optional<boost::json::value>> grid_events::next() {
  while (true) {
    const auto earliest = find_earliest();
    if (!earliest) return fail(earliest.error());
    if (*earliest == nullptr) break;
    auto& log = **earliest;
    std::optional<boost::json::value> record = std::move(log.unread.front());
    log.unread.pop_front();
    if (!is_duplicate(*record, log)) return record;
  }
  for (auto& log : logs_) log.is_at_end = log.retry_at && os::now() < *log.retry_at;
  return std::nullopt;
}

bool grid_events::is_duplicate(const boost::json::value& record, const replica_log& log) {
  using operate::field;
  const auto name = field(record, "event");
  if (name != "server_ended" && !name.starts_with("machine_")) return false;
  std::tm parts{};
  ::strptime(field(record, "time").c_str(), "%FT%T", &parts);
  const std::time_t time = ::timegm(&parts);
  auto& last = last_shown_[fmt::format("{} {} {}", name, field(record, "subject"), field(record, "detail"))];
  if (last.log != nullptr && last.log != &log && time - last.time <= duplicate_window_s) return true;
  last = {&log, time};
  return false;
}

result<grid_events::replica_log*> grid_events::find_earliest() {
  const auto next_time = [](const replica_log& log) { return operate::field(log.unread.front(), "time"); };
  replica_log* earliest = nullptr;
  for (auto& log : logs_) {
    if (const auto fetched = fetch(log); !fetched) {
      const bool had_failed = std::exchange(log.retry_at, os::now() + unread_log_retry_delay).has_value();
      // Send a cheap request to check whether the grid still answers. If it does, only this log is unreachable, so
      // continue with the others.
      if (logs_.size() == 1 || !registry_.call("GET", {"counters"})) return fail(fetched.error());
      if (!had_failed) warn_of_unread(log.replica, fetched.error().message);
      log.is_at_end = true;
    }
    if (!log.unread.empty() && (earliest == nullptr || next_time(log) < next_time(*earliest))) earliest = &log;
  }
  return earliest;
}

result<void> grid_events::fetch(replica_log& log) {
  while (log.unread.empty() && !log.is_at_end) {
    operate::pairs parameters{{"since", since_}, {"cursor", log.cursor}};
    if (!log.replica.empty()) parameters.emplace_back("replica", log.replica);
    const auto page = registry_.call("GET", {"events"}, parameters);
    if (!page) return fail(page.error());
    log.retry_at.reset();
    const auto previous_cursor = std::exchange(log.cursor, operate::field(*page, "cursor"));
    // Warn of a gap only when the cursor moves. While the cursor's file is deleted and no newer file exists, every
    // answer reports the same gap.
    if (page->at("gap").as_bool() && log.cursor != previous_cursor) warn_(event_gap_warning);
    if (const auto count = operate::field(*page, "damaged"); !count.empty() && count != "0") {
      warn_(damaged_event_warning);
    }
    for (const auto& record : page->at("events").as_array()) log.unread.push_back(record);
    log.is_at_end = page->at("at_end").as_bool();
  }
  return {};
}

void grid_events::warn_of_unread(const std::string& replica, const std::string& cause) const {
  warn_(printable(
      fmt::format("events may be missing, because the log of replica '{}' cannot be read: {}", replica, cause)));
}

}  // namespace muster::apps
