#include "muster/grid/replication/failover/record_watch.hpp"

#include <utility>

namespace muster::grid::replication {

record_watch::call_number record_watch::call(std::optional<grid_record> replacement, instant now) {
  if (replacement) ++replacement->renewal;
  return call_verbatim(replacement, now);
}

record_watch::call_number record_watch::call_verbatim(const std::optional<grid_record>& replacement, instant now) {
  MUSTER_INVARIANT(!is_calling_, "the arbiter gets one call at a time");
  is_calling_ = true;
  last_success_.reset();
  is_writing_ = replacement.has_value();
  called_at_ = now;
  call_due_ = now + shared_.options.failover_timeout / 5;
  auto& request = shared_.effects.arbiter_call.emplace();
  if (replacement) request.replacement = arbiter::record{version_, to_text(*replacement)};
  return ++last_call_;
}

record_watch::answer_kind record_watch::handle_answer(const result<arbiter::record>& answer, instant now) {
  is_calling_ = false;
  if (!answer && answer.error().code == errc::conflict) {
    call_soon();
    return answer_kind::conflict;
  }
  if (!answer) return note_failure(answer.error());
  MUSTER_INVARIANT(!is_writing_ || !answer->version.empty(), "a record exists after a successful write");
  const bool was_paused = is_paused_;
  if (answer->version.empty()) {
    set_record(std::nullopt);
  } else if (auto parsed = parse_grid_record(answer->value)) {
    set_record(*std::move(parsed));
  } else {
    return note_failure(parsed.error());
  }
  const bool has_changed = std::exchange(version_, answer->version) != answer->version;
  if (has_changed || !unchanged_since_) unchanged_since_ = now;
  const bool may_be_renewed = record_ && record_->mode != renewal_mode::challenged && is_paused_ == was_paused;
  if (has_changed && may_be_renewed) changed_after_ = confirmed_at_;
  confirmed_at_ = called_at_;
  if (has_changed) has_failed_to_write_ = false;
  if (!has_failed_to_write_) failing_since_.reset();
  if (is_writing_) blocker_.reset();
  return last_success_.emplace(is_writing_ ? answer_kind::written : answer_kind::read);
}

record_watch::answer_kind record_watch::note_failure(const error& cause) {
  failure_ = cause.message;
  failing_since_ = failing_since_.value_or(called_at_);
  has_failed_to_write_ |= is_writing_;
  unchanged_since_.reset();  // restart the expiry timer, because the master may not have reached the arbiter either
  return answer_kind::failed;
}

void record_watch::set_record(std::optional<grid_record> next) {
  if (next && (!record_ || next->names() != record_->names() || next->is_paused != record_->is_paused)) {
    shared_.report(event_kind::record_changed, next->holder.name,
                   fmt::format("the arbiter lists '{}' as in sync{}", fmt::join(next->names(), "', '"),
                               next->is_paused ? "; automatic failover is paused" : ""));
  }
  record_ = std::move(next);
  if (record_) shared_.emptiness.forget_answers();
  if (check_record(record_, shared_.history())) is_paused_ = record_->is_paused;
}

bool record_watch::is_unchanged_for(duration time) const noexcept {
  return unchanged_since_ && called_at_ - *unchanged_since_ >= time;
}

bool record_watch::is_expired() const noexcept {
  const duration timeout = shared_.options.failover_timeout;
  const renewal_mode mode = record_ ? record_->mode : renewal_mode::periodic;
  // A challenge follows two missed heartbeats, which by default take the first fifth of the timeout.
  return mode != renewal_mode::idle && is_unchanged_for(mode == renewal_mode::challenged ? timeout * 4 / 5 : timeout);
}

void record_watch::update_fault(instant now) {
  shared_.memory.lacks_arbiter = failing_since_.has_value();
  const auto previous = std::exchange(fault_, std::nullopt);
  if (blocker_) fault_ = {.is_unreachable = false, .cause = blocker_->message};
  if (failing_since_ && now - *failing_since_ >= shared_.options.failover_timeout / 2) {
    fault_ = {.is_unreachable = true, .cause = failure_};
    if (previous && previous->is_unreachable) return;  // log an outage once, even if its errors vary
  }
  if (!fault_ || fault_ == previous) return;
  shared_.report(event_kind::takeover_trouble, shared_.options.name, shared_.text_of(*fault_));
}

void record_watch::observe(const self_description& other) {
  const auto progress = [](const history& of) { return std::pair{of.terms.current().number, of.acknowledged}; };
  const history& shown = other.history;
  if (shown.database == shared_.history().database && progress(shown) >= progress(furthest_)) furthest_ = shown;
}

}  // namespace muster::grid::replication
