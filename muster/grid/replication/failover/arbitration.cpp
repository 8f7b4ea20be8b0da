#include "muster/grid/replication/failover/arbitration.hpp"

#include <algorithm>

namespace muster::replication {

arbitration::arbitration(shared_state& shared, const log_shipper& shipper, follower& own_follower,
                         std::optional<leader>& own_leader, instant now)
    : shared_{shared},
      shipper_{shipper},
      follower_{own_follower},
      leader_{own_leader},
      // A replica with data that starts at the same time can be found only when it serves.
      founding_not_before_{now + 2 * shared.options.startup_search_timeout} {}

void arbitration::set_order(std::optional<order> next) {
  order_ = next;
  is_order_sent_ = false;
  outcome_.reset();
  if (next) call_due_ = {};
}

void arbitration::finish_order(result<void> outcome) {
  if (is_order_sent_ && std::exchange(order_, std::nullopt)) outcome_ = std::move(outcome);
}

std::optional<std::string> arbitration::successor() const {
  if (!in_sync_ || !record() || record()->database != shared_.history().database) return std::nullopt;
  const auto own = own_record();
  const bool is_own = record()->term == own.term && record()->holder == own.holder;
  return is_own || record()->term.number < own.term.number ? std::nullopt : std::optional{record()->holder.name};
}

void arbitration::stand_by(instant now, duration restraint) {
  in_sync_.reset();
  next_claim_not_before_ = now + restraint;
}

void arbitration::begin_following(instant now) {
  if (call_owner_ == call_owner::role) call_owner_ = call_owner::nobody;
  last_search_end_.reset();
  probe_.reset();
  term_check_began_at_.reset();
  sighting_.emplace(shared_.options);
  claim_not_before_ = std::exchange(next_claim_not_before_, {});
  founding_not_before_ = now + 2 * shared_.options.startup_search_timeout;
}

void arbitration::begin_pause(ticket caller, bool pauses, instant now) {
  pause_ = pause_request{caller, pauses, now + shared_.options.handover_timeout};
}

void arbitration::proceed_with_pause(instant now) {
  if (!pause_) return;
  if (now >= pause_->deadline)
    return finish_pause(fail(errc::outcome_unknown, "the arbiter has not confirmed it in time"));
  if (watch_.is_calling()) return;
  call(std::nullopt, now);
  call_owner_ = call_owner::pause;
}

void arbitration::continue_pause(record_watch::news news, instant now) {
  using enum record_watch::news;
  if (news == written) finish_pause({});
  if (news == failed) finish_pause(fail(errc::unavailable, "the arbiter has not confirmed it: {}", watch_.failure()));
  if (news != read) return;
  if (const auto usable = check_record(record(), shared_.history()); !usable) return finish_pause(usable);
  grid_record next = *record();
  next.is_paused = pause_->pauses;
  call(std::move(next), now);
  call_owner_ = call_owner::pause;
}

void arbitration::finish_pause(const result<void>& outcome) {
  if (!pause_) return;
  shared_.complete(std::exchange(pause_, std::nullopt)->caller, outcome.map([this] { return shared_.history().last; }));
  if (call_owner_ == call_owner::pause) call_owner_ = call_owner::nobody;
  call_due_ = {};
}

grid_record arbitration::own_record() const {
  const history& own = shared_.history();
  // A new master learns only later how much its predecessor has acknowledged.
  const serial inherited = record() ? std::min(record()->acknowledged, own.last) : serial{};
  return {.database = own.database,
          .term = own.terms.current(),
          .holder = {shared_.options.name, shared_.disk},
          .renewal = record() ? record()->renewal : 0,
          .acknowledged = std::max(own.acknowledged, inherited),
          .is_paused = is_paused_};
}

void arbitration::call(std::optional<grid_record> replacement, instant now) {
  is_order_sent_ = order_.has_value();
  call_owner_ = call_owner::role;
  call_due_ = now + shared_.options.takeover_timeout / 5;
  replacement ? watch_.write(*std::move(replacement), now) : watch_.read(now);
}

void arbitration::observe(const self_description& other, instant now) {
  const auto progress = [](const history& of) { return std::pair{of.terms.current().number, of.acknowledged}; };
  others_.observe(other, now);
  const history& shown = other.history;
  if (shown.database == shared_.history().database && progress(shown) >= progress(furthest_)) furthest_ = shown;
}

void arbitration::handle_answer(const result<arbiter::record>& answer, instant now) {
  using enum record_watch::news;
  const auto news = watch_.handle_answer(answer, now);
  may_renew_ = news == read || news == written;
  if (may_renew_) {
    is_record_missing_ = !record();
    if (record()) others_.forget_answers();
    if (check_record(record(), shared_.history())) is_paused_ = record()->is_paused;
  }
  const bool is_role_running = in_sync_ ? shared_.phase() == phase::serving : !follower_.is_retired();
  if (call_owner_ != call_owner::role || !is_role_running) {
    may_renew_ = false;
    if (news == written) obstacle_.clear();
    if (news == conflict) call_due_ = now;
    if (call_owner_ == call_owner::pause) continue_pause(news, now);
    return update_trouble(now);
  }
  if (news != read) term_check_began_at_.reset();
  if (news == read && !in_sync_) sighting_->handle_read(record(), watch_.called_at(), follower_.last_contact(), now);
  if (news == conflict || news == failed) probe_.reset();
  if (news != written && std::exchange(claim_, std::nullopt)) follower_.start(now);
  switch (news) {
    case written: handle_written(); break;
    case conflict: call_due_ = now; break;
    case failed: finish_order(fail(errc::unavailable, "the arbiter has not confirmed it: {}", watch_.failure())); break;
    case read: in_sync_ ? consider_renewal(now) : consider_claim(now); break;
  }
  update_trouble(now);
}

void arbitration::handle_written() {
  obstacle_.clear();
  if (claim_) {
    won_ = std::exchange(claim_, std::nullopt);
    in_sync_.emplace(shared_, shipper_, won_->record, won_->former_holder, watch_.called_at());
    return;
  }
  if (in_sync_) in_sync_->handle_written(record()->slaves, watch_.called_at());
  finish_order({});
}

void arbitration::proceed(instant now) {
  deadline_ = instant_never;
  awaits_founding_ = is_record_missing_ && !shared_.history().has_database() && !others_.replica_with_data(now);
  is_cut_off_ = !follower_.is_retired() && sighting_->is_out_of_reach(follower_.last_contact(), now);
  if (!follower_.is_retired()) {
    proceed_as_slave(now);
  } else if (shared_.phase() == phase::serving && !successor()) {
    proceed_as_holder(now);
  } else {
    return;  // the role is changing
  }
  if (!watch_.is_calling()) deadline_ = std::min(deadline_, call_due_);
}

void arbitration::proceed_as_holder(instant now) {
  in_sync_->update_doubt(now);
  deadline_ = in_sync_->next_deadline(now);
  if (watch_.is_calling()) return;
  if (!may_renew_) {
    if (now >= call_due_) call(std::nullopt, now);
    return;
  }
  auto slaves = in_sync_->wanted(now);
  if (now < call_due_ && slaves == shared_.awaited_slaves) return;
  in_sync_->handle_writing(slaves);
  grid_record next = own_record();
  next.slaves = std::move(slaves);
  call(std::move(next), now);
}

void arbitration::consider_renewal(instant now) {
  const auto usable = check_record(record(), shared_.history());
  if (usable || (usable.error().code == errc::conflict && may_write_anew(now))) {
    term_check_began_at_.reset();
    call_due_ = now;
    return;
  }
  may_renew_ = false;
  obstacle_ = usable.error().message;
  finish_order(usable);
}

// Without the record, only an operator or the other replicas can tell a master that it has not been replaced.
bool arbitration::may_write_anew(instant now) {
  if (order_ && order_->mandate >= mandate::promotion) return true;
  if (!leader_ || shared_.phase() != phase::serving) return false;
  const duration fresh_for = shared_.options.discovery_timeout + shared_.options.takeover_timeout / 2;
  if (term_check_began_at_ && now - *term_check_began_at_ <= fresh_for) return leader_->has_passed_term_check(now);
  term_check_began_at_ = now;
  leader_->begin_term_check(now);
  return false;
}

void arbitration::proceed_as_slave(instant now) {
  if (follower_.master_peer() || !last_search_end_) last_followed_at_ = now;
  if (watch_.is_calling() || (now < call_due_ && follower_.search_end() == last_search_end_)) return;
  last_search_end_ = follower_.search_end();
  furthest_before_call_ = furthest_;
  term_before_call_ = shared_.history().terms.current();
  call(std::nullopt, now);
}

bool arbitration::has_stranded_quorum(instant now) const {
  const auto& others = follower_.replicas_without_master();
  const auto needed = shared_.options.active_slaves_min;
  return others && needed != 0 && now - last_followed_at_ >= shared_.options.takeover_timeout &&
         std::cmp_greater_equal(std::ranges::count(*others, phase::searching, &self_description::phase), needed);
}

void arbitration::consider_claim(instant now) {
  if (!last_search_end_ || follower_.is_writing() || (!order_ && now < claim_not_before_)) return;
  if (shared_.history().terms.current() != term_before_call_) return;
  const duration timeout = shared_.options.takeover_timeout;
  const bool is_probe_unanswered = probe_ && record() == probe_ && watch_.is_unchanged_for(timeout * 2 / 5);
  const auto awaited = others_.silent_locators(now);
  auto verdict = check_claim({.self = shared_.describe_self(),
                              .meta = shared_.journal.meta(),
                              .record = record(),
                              .others = follower_.replicas_without_master(),
                              .furthest = furthest_before_call_,
                              .mandate = order_ ? order_->mandate : mandate::none,
                              .is_expired = is_probe_unanswered || watch_.is_unchanged_for(timeout),
                              .has_seen_master_end = follower_.has_seen_master_end(),
                              .may_found = *last_search_end_ >= founding_not_before_ && !others_.replica_with_data(now),
                              .has_stranded_quorum = has_stranded_quorum(now),
                              .awaited_locators = awaited,
                              .record_removal = shared_.options.record_removal,
                              .contacts = &shared_.contacts,
                              .was_paused = is_paused_,
                              .active_slaves_min = shared_.options.active_slaves_min},
                             shared_.random);
  if (!order_) obstacle_ = verdict ? "" : verdict.error().message;
  if (!verdict) {
    return finish_order(fail(errc::conflict, "'{}' stays a slave: {}", shared_.options.name, verdict.error().message));
  }
  if (!*verdict) return;
  const bool hears_master =
      follower_.master_peer() && follower_.last_contact() > now - 2 * shared_.options.heartbeat_interval;
  if (hears_master && !order_ && !is_probe_unanswered) {
    // The arbiter may refuse all writes. Leaving the master would then stop a healthy grid, and gain nothing. So the
    // slave first writes the record as it is, and gives the master time to write too.
    call(record(), now);
    probe_ = record();
    ++probe_->renewal;
    return;
  }
  claim_ = *std::move(verdict);
  // The old master waits for this slave, so from here on it cannot acknowledge a change that this one lacks.
  follower_.stand_for_master();
  call(claim_->record, now);
}

void arbitration::update_trouble(instant now) {
  const bool was_away = std::exchange(is_arbiter_away_, watch_.keeps_failing(now));
  const auto text = is_arbiter_away_ ? "takeover is not possible: " + watch_.failure() : obstacle_;
  // An outage of the arbiter gets only one line, because its errors may vary from call to call.
  if (std::exchange(shared_.arbiter_trouble, text) != text && !(was_away && is_arbiter_away_) && !text.empty()) {
    shared_.report(event_kind::takeover_trouble, shared_.options.name, text);
  }
}

}  // namespace muster::replication
