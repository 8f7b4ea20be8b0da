#include "muster/grid/replication/failover/record_renewal.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {
namespace {

constexpr release first_release_with_idle_records{0, 10};

}  // namespace

std::optional<std::string> record_renewal::successor() const {
  const auto& record = arbiter_.record();
  if (!record || record->database != shared_.history().database) return std::nullopt;
  const auto own = own_record();
  const bool is_own = record->term == own.term && record->holder == own.holder;
  return is_own || record->term.number < own.term.number ? std::nullopt : std::optional{record->holder.name};
}

grid_record record_renewal::own_record() const {
  const auto& record = arbiter_.record();
  const history& own = shared_.history();
  // Keep the record's `acknowledged`, because a new master does not yet know which changes its predecessor
  // acknowledged.
  const serial inherited = record ? std::min(record->acknowledged, own.last) : serial{};
  return {.database = own.database,
          .term = own.terms.current(),
          .holder = {shared_.options.name, shared_.disk},
          .renewal = record ? record->renewal : 0,
          .acknowledged = std::max(own.acknowledged, inherited),
          .is_paused = arbiter_.is_paused()};
}

void record_renewal::request_confirmation(instant now) {
  call_before_request_ = arbiter_.last_call();
  arbiter_.call_soon();
  shared_.operation.set_deadline(now + shared_.options.handover_timeout, record_watch::timeout());
}

void record_renewal::advance(instant now) {
  in_sync_.check_leadership(arbiter_.fault(), now);
  const bool is_due = now >= arbiter_.call_due();
  if (confirming_call_ != arbiter_.last_call()) {
    if (is_due) own_call_ = arbiter_.call(std::nullopt, now);
  } else if (auto slaves = in_sync_.wanted(now); is_due || slaves != in_sync_.maximal()) {
    renew(std::move(slaves), now);
  }
  deadline_ = std::min(in_sync_.next_deadline(now), arbiter_.call_due());
}

void record_renewal::renew(std::vector<listed_replica> slaves, instant now) {
  in_sync_.handle_writing(slaves);
  grid_record next = own_record();
  next.slaves = std::move(slaves);
  const auto& options = shared_.options;
  if (options.may_idle && options.do_replicas_run(first_release_with_idle_records)) next.mode = renewal_mode::idle;
  // Leave the record unchanged only directly after a confirmed renewal (rule 8 in takeover.md). Otherwise:
  // 1. A write that lists another slave times out, and the master then reads the old record.
  // 2. That slave leaves. The arbiter confirms the unchanged record, so the master stops waiting for the slave.
  // 3. The first write arrives and succeeds, because the version is the same. It lists a slave that lacks changes.
  const bool is_empty = next.mode == renewal_mode::idle &&
                        arbiter_.last_success() == record_watch::answer_kind::written && next == arbiter_.record();
  own_call_ = is_empty ? arbiter_.call_verbatim(next, now) : arbiter_.call(next, now);
}

std::optional<result<void>> record_renewal::handle_answer(record_watch::answer_kind kind, instant now) {
  using enum record_watch::answer_kind;
  if (own_call_ != arbiter_.last_call()) return std::nullopt;
  const auto if_requested = [this](const result<void>& outcome) {
    return own_call_ > call_before_request_ ? std::optional{outcome} : std::nullopt;
  };
  if (const auto allowed = kind == read ? check_renewal(now) : result<void>{}; !allowed) {
    arbiter_.set_blocker(allowed.error());
    return if_requested(allowed);
  }
  term_check_began_at_.reset();
  if (kind == conflict) return std::nullopt;
  if (kind == failed) return if_requested(fail(arbiter_.last_failure()));
  confirming_call_ = own_call_;
  if (kind == read) {
    arbiter_.call_soon();
    return std::nullopt;
  }
  in_sync_.handle_written(arbiter_.record()->slaves, arbiter_.called_at());
  return if_requested({});
}

result<void> record_renewal::check_renewal(instant now) {
  auto usable = check_record(arbiter_.record(), shared_.history());
  return !usable && usable.error().code == errc::conflict && may_recreate_record(now) ? result<void>{} : usable;
}

// A master may recreate a missing or stale record only if it has not been replaced. Either an operator's promotion
// or the answers of the other replicas must confirm that.
bool record_renewal::may_recreate_record(instant now) {
  if (shared_.operation.get<operations::promotion>() != nullptr) return true;
  const duration fresh_for = shared_.options.search_timeout + shared_.options.failover_timeout / 2;
  if (term_check_began_at_ && now - *term_check_began_at_ <= fresh_for) return leader_.has_passed_term_check(now);
  term_check_began_at_ = now;
  leader_.begin_term_check(now);
  return false;
}

}  // namespace muster::grid::replication
