#include "muster/grid/catalog/rollout_log.hpp"

#include <algorithm>
#include <array>

#include <IceGrid/AdminTypes.h>

#include "muster/base/record_codec.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/row_codec.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::uint8_t rollout_record_format = 1;

class rollout_writer : public record_writer<rollout_writer> {
 public:
  using record_writer::put;
  void put(duration value) { put(value.count()); }
};

class rollout_reader : public record_reader<rollout_reader> {
 public:
  using record_reader::get;
  using record_reader::record_reader;
  void get(rollout_kind& value) { value = get_enum(in_, rollout_kind::undo); }
  void get(rollout_stage& value) { value = get_enum(in_, rollout_stage::failed); }
  void get(duration& value) {
    duration::rep count = 0;
    get(count);
    value = duration{count};
  }
};

void erase_record(rollout_log& log, const logged_rollout& entry, std::vector<row>& rows) {
  rows.push_back(erasure_row(table::rollout_log, entry.row_key));
  log.erase(entry.content->id);
}

}  // namespace

std::string_view to_string(rollout_kind kind) {
  return std::array{"update", "rollback", "restart", "undo"}.at(static_cast<std::size_t>(kind));
}

std::string_view to_string(rollout_stage stage) {
  return std::array{"running", "interrupted", "complete", "failed"}.at(static_cast<std::size_t>(stage));
}

bool rollout_record::concerns(std::string_view application) const {
  return std::ranges::count(applications, application) != 0;
}

std::vector<logged_rollout> in_order(const rollout_log& log) {
  std::vector<logged_rollout> out;
  for (const auto& entry : log) out.push_back(entry.value);
  std::ranges::sort(out, {}, &logged_rollout::row_key);
  return out;
}

const rollout_record* last_update_of(const rollout_log& log, std::string_view application) {
  const rollout_record* last = nullptr;
  for (const auto& [record, key] : in_order(log)) {
    if (!record->is_restart() && record->concerns(application)) last = record.get();
  }
  return last;
}

const rollout_record* open_update_of(const rollout_log& log, std::string_view application) {
  const auto* last = last_update_of(log, application);
  return last != nullptr && !last->has_ended() ? last : nullptr;
}

std::optional<rollout_record> unfinished_record(const rollout_log& log, const application& stored) {
  if (!stored.rollout) {
    for (const auto& [record, key] : in_order(log)) {
      if (record->is_restart() && !record->has_ended() && record->concerns(stored.id())) return *record;
    }
    return std::nullopt;
  }
  if (const auto* open = open_update_of(log, stored.id())) return *open;
  const auto& update = *stored.rollout;
  rollout_record out{.applications = {update.target->name},
                     .revision = stored.info->revision,
                     .delay = update.delay,
                     .stable_time = update.stable_time,
                     .switched = update.switched,
                     .failure = update.failure};
  for (const auto& step : update.steps) out.steps.push_back({step.server, step.was_running});
  return out;
}

std::shared_ptr<const rollout> with_progress(const rollout& update, const rollout_record& record) {
  rollout out{update.target, record.delay, /*steps=*/{}, record.switched, record.failure, record.stable_time};
  out.strategy = update.strategy;
  for (const auto& step : record.steps) out.steps.push_back({step.server, step.was_running});
  return std::make_shared<const rollout>(std::move(out));
}

void put_record(rollout_log& log, std::shared_ptr<const rollout_record> record, std::uint64_t serial,
                std::vector<row>& rows) {
  const auto* known = log.get(record->id);
  if (known != nullptr && known->content->has_ended()) return;
  const logged_rollout entry{std::move(record), known != nullptr ? known->row_key : serial};
  if (entry.content->has_ended()) {
    auto ended = in_order(log);
    std::erase_if(ended, [](const logged_rollout& one) { return !one.content->has_ended(); });
    if (ended.size() >= ended_rollouts_max) erase_record(log, ended.front(), rows);
  }
  rows.push_back(row_of(entry));
  log.put(entry.content->id, entry);
}

void end_record(rollout_log& log, const application& before, const application& after, std::vector<row>& rows) {
  const auto* open = open_update_of(log, before.id());
  if (open == nullptr) return;
  const auto record = std::make_shared<rollout_record>(*open);
  const bool is_complete = record->failure.empty() && record->switched == record->steps.size() &&
                           descriptor::encode(after.info->descriptor) == descriptor::encode(*before.rollout->target);
  record->stage = is_complete ? rollout_stage::complete : rollout_stage::failed;
  if (!is_complete && record->failure.empty()) {
    // Do not reword this text. Each replica generates and stores it, so all releases must produce the same bytes.
    record->failure = fmt::format("'{}' has ended it with another change", after.info->updateUser);
  }
  if (is_complete && record->was_taken_over) record->replaced = descriptor::encode(before.info->descriptor);
  put_record(log, record, /*serial=*/0, rows);
}

void erase_records(rollout_log& log, std::string_view application, std::vector<row>& rows) {
  for (const auto& entry : in_order(log)) {
    const bool goes_on = entry.content->is_restart() && !entry.content->has_ended();
    if (entry.content->concerns(application) && !goes_on) erase_record(log, entry, rows);
  }
}

bytes encode(const rollout_record& record) {
  rollout_writer out;
  out.put(rollout_record_format);
  out.put(record);
  return std::move(out).take();
}

result<std::shared_ptr<const rollout_record>> decode_rollout_record(byte_view input) {
  if (input.empty()) return fail(errc::corrupt, "the record of a rollout is corrupt: it is empty");
  if (input.front() != rollout_record_format) {
    return fail(errc::incompatible,
                "the record of a rollout has format {}, but this version supports only format {}; upgrade Muster",
                input.front(), rollout_record_format);
  }
  rollout_reader in{input.subspan(1)};
  rollout_record out;
  in.get(out);
  if (auto finished = in.finish("the record of a rollout"); !finished) return fail(finished.error());
  if (out.switched > out.steps.size() || out.applications.empty()) {
    return fail(errc::corrupt,
                "the record of a rollout is corrupt: it counts more updated servers than it has steps, or names no "
                "application");
  }
  return std::make_shared<const rollout_record>(std::move(out));
}

row row_of(const logged_rollout& entry) {
  return {static_cast<std::uint8_t>(table::rollout_log), entry.row_key, encode(*entry.content)};
}

std::string progress_text(const rollout_record& record) {
  return fmt::format("{} of {} servers {}", record.switched, record.steps.size(),
                     record.is_restart() ? "are restarted" : "have the new descriptor");
}

}  // namespace muster::grid::catalog
