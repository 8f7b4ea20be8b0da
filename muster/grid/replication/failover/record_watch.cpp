#include "muster/grid/replication/failover/record_watch.hpp"

#include <utility>

namespace muster::replication {

void record_watch::read(instant now) { begin_call({}, now); }

void record_watch::write(grid_record next, instant now) {
  ++next.renewal;
  begin_call({arbiter::record{version_, to_text(next)}}, now);
}

void record_watch::begin_call(arbiter::request request, instant now) {
  MUSTER_INVARIANT(!is_calling_, "the arbiter gets one call at a time");
  is_calling_ = true;
  is_writing_ = request.replacement.has_value();
  called_at_ = now;
  shared_.effects.arbiter_call = std::move(request);
}

record_watch::news record_watch::handle_answer(const result<arbiter::record>& answer, instant now) {
  is_calling_ = false;
  if (!answer) return answer.error().code == errc::conflict ? news::conflict : note_failure(answer.error());
  if (answer->version.empty()) {
    set_record(std::nullopt);
  } else if (auto parsed = parse_grid_record(answer->value)) {
    set_record(*std::move(parsed));
  } else {
    return note_failure(parsed.error());
  }
  const bool has_changed = std::exchange(version_, answer->version) != answer->version;
  if (has_changed || !unchanged_since_) unchanged_since_ = now;
  if (has_changed && record_) changed_after_ = confirmed_at_;
  confirmed_at_ = called_at_;
  if (has_changed) has_failed_to_write_ = false;
  if (!has_failed_to_write_) failing_since_.reset();
  return is_writing_ ? news::written : news::read;
}

record_watch::news record_watch::note_failure(const error& cause) {
  failure_ = cause.message;
  failing_since_ = failing_since_.value_or(called_at_);
  has_failed_to_write_ |= is_writing_;
  unchanged_since_.reset();  // the master may not have reached the arbiter either
  return news::failed;
}

void record_watch::set_record(std::optional<grid_record> next) {
  if (next && (!record_ || next->names() != record_->names() || next->is_paused != record_->is_paused)) {
    shared_.report(event_kind::record_changed, next->holder.name,
                   fmt::format("the arbiter lists '{}' as in sync{}", fmt::join(next->names(), "', '"),
                               next->is_paused ? "; takeover is paused" : ""));
  }
  record_ = std::move(next);
}

bool record_watch::is_unchanged_for(duration time) const noexcept {
  return unchanged_since_ && called_at_ - *unchanged_since_ >= time;
}

bool record_watch::keeps_failing(instant now) const noexcept {
  return failing_since_ && now - *failing_since_ >= shared_.options.takeover_timeout / 2;
}

}  // namespace muster::replication
