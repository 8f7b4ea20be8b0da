#include "muster/grid/replication/slave/follower.hpp"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

void follower::start(instant now) {
  startup_deadline_ = now + shared_.options.startup_search_timeout;
  finder_.search(now);
}

void follower::stop() { stop_following(fmt::format("replica '{}' is shutting down", shared_.options.name)); }

void follower::stand_for_master() {
  stop_following(fmt::format("replica '{}' takes over", shared_.options.name));
  startup_deadline_ = instant_never;
  finder_.reset();
}

void follower::stop_following(const std::string& text) {
  end_session(refusal::session_unwanted, text);
  open_deadline_.reset();
  finder_.stop();
}

void follower::handle_tick(instant now) {
  if (now >= startup_deadline_) startup_deadline_ = instant_never;
  if (session_) return perform(session_->handle_tick(now), now);
  if (open_deadline_ && now >= *open_deadline_) {
    open_deadline_.reset();
    return finder_.back_off(now);
  }
  if (!finder_.handle_tick(now)) return;
  if (const auto found = finder_.finish_search(now)) return open_session(*found, now);
  startup_deadline_ = instant_never;
}

instant follower::next_deadline() const {
  return std::min({finder_.next_deadline(), open_deadline_.value_or(instant_never),
                   session_ ? session_->next_deadline() : instant_never, startup_deadline_});
}

phase follower::current_phase() const noexcept {
  if (finder_.is_refused()) return phase::refused;
  if (session_) return session_->is_active() ? phase::active : phase::catching_up;
  return open_deadline_ ? phase::opening : phase::searching;
}

std::optional<replica_info> follower::current_master() const {
  if (!session_) return std::nullopt;
  return replica_info{session_->master().name, session_->master().report};
}

// --- Opening a session ---

void follower::handle_description(peer_id from, const description& received, instant now) {
  if (!finder_.handle_description(from, received, now)) return;
  if (!std::exchange(has_found_master_, true) && is_catching_up_after_start()) {
    startup_deadline_ = now + shared_.options.startup_catch_up_timeout;
  }
}

void follower::open_session(const peer_search::answer& upstream, instant now) {
  upstream_ = upstream;
  ++shared_.memory.last_open_attempt;
  has_new_report_ = false;
  open_deadline_ = now + shared_.options.open_timeout;
  shared_.send(upstream.from, open{.attempt = shared_.memory.last_open_attempt,
                                   .purpose = open_purpose::follow,
                                   .wants_snapshot = wants_snapshot_,
                                   .from = shared_.describe_self()});
}

bool follower::take_answer(peer_id from, std::uint64_t attempt) {
  if (!open_deadline_ || attempt != shared_.memory.last_open_attempt || from != upstream_.from) return false;
  open_deadline_.reset();
  return true;
}

void follower::handle_refused(peer_id from, const refused& received, instant now) {
  if (!take_answer(from, received.attempt)) return;
  const bool is_temporary = received.reason == refusal::not_master || received.reason == refusal::not_ready;
  if (is_temporary) return finder_.back_off(now);
  become_refused(event_kind::refused_by_master, received.from.name, received.message, now);
}

void follower::handle_opened(peer_id from, const opened& received, instant now) {
  if (!take_answer(from, received.attempt)) {
    if (!session_ || session_->id() != received.session) shared_.decline_session(from, received.session);
    return;
  }
  session_.emplace(shared_, upstream_, received, now);
  const follow_verdict verdict = session_->check_master();
  if (verdict.refused) {
    end_session(*verdict.refused, verdict.message);
    return become_refused(event_kind::refused_master, received.from.name, verdict.message, now);
  }
  for (const auto& replica : received.replicas.replicas) {
    if (replica.name != shared_.options.name) shared_.journal.remember_replica(replica, now);
  }
  shared_.memory.last_master = received.from.name;
  finder_.handle_session_opened();
  // If the master uses no arbiter, take a new disk id, so that the arbiter's record no longer counts this slave as in
  // sync. Such a master does not keep the record up to date.
  if (shared_.options.has_arbiter && upstream_.replica.disk.is_none()) shared_.disk = uuid::random(shared_.random);
  shared_.set_replicas(received.replicas.master_first, received.replicas.replicas);
  shared_.report(
      event_kind::master_found, received.from.name,
      fmt::format("'{}' follows master '{}' in term {}, and catches up from change {} {}", shared_.options.name,
                  received.from.name, received.from.history.terms.current(), verdict.fork,
                  received.plan == catch_up_plan::log ? "using the master's log" : "using a snapshot"));
  if (has_new_report_) session_->announce_report(now);
  if (verdict.has_tail && tail_.begin(verdict.fork, received.from, /*given_up=*/false)) return;
  perform(session_->begin(now), now);
}

void follower::handle_tail_saved(const result<std::string>& outcome, instant now) {
  const auto saved = tail_.handle_saved(outcome);
  if (!session_ || session_->has_begun()) return;
  if (saved) return perform(session_->begin(now), now);
  end_session(refusal::storage, saved.error().message);
  become_refused(event_kind::tail_not_saved, shared_.options.name, saved.error().message, now);
}

// --- An open session ---

void follower::handle_append(peer_id from, append received, instant now) {
  if (!in_session(received.session, from)) return;
  const bool was_active = session_->is_active();
  auto next = session_->handle_append(std::move(received), now);
  if (session_->is_active() && !was_active) {
    startup_deadline_ = instant_never;
    reset_failures();
  }
  perform(std::move(next), now);
}

void follower::handle_snapshot_chunk(peer_id from, snapshot_chunk received, instant now) {
  if (in_session(received.session, from)) perform(session_->handle_snapshot_chunk(std::move(received), now), now);
}

void follower::resume_writes(instant now) {
  if (session_) perform(session_->resume_writes(now), now);
}

void follower::announce_report(instant now) {
  has_new_report_ = true;
  if (session_) session_->announce_report(now);
}

void follower::perform(master_session::step next, instant now) {
  if (auto* write = std::get_if<master_session::write>(&next)) {
    pending_write_ = {write->kind, session_->id(), std::move(write->snapshot)};
    shared_.begin_write(write_purpose::data, std::move(write->content));
  } else if (const auto* failure = std::get_if<master_session::apply_failure>(&next)) {
    if (failure->needs_snapshot) wants_snapshot_ = true;
    shared_.report(event_kind::apply_failed, session_->master().name, failure->text);
    end_session(refusal::cannot_apply, failure->text);
    finder_.back_off(now);
  } else if (const auto* loss = std::get_if<master_session::master_lost>(&next)) {
    end_session(loss->reason, loss->notice);
    lose_master(loss->cause, now);
  }
}

void follower::handle_committed(const result<void>& outcome, instant now) {
  using enum master_session::write_kind;
  MUSTER_INVARIANT(pending_write_.has_value(), "each outcome belongs to a write of this follower");
  const pending_write ended = *std::exchange(pending_write_, std::nullopt);
  const bool is_same_session = session_ && session_->id() == ended.session;
  if (!outcome) {
    if (ended.kind == changes) shared_.machine.discard();
    if (!is_same_session) return;
    const std::string text =
        fmt::format("'{}' cannot store its master's data: {}", shared_.options.name, outcome.error().message);
    end_session(refusal::storage, text);
    return become_refused(event_kind::storage_refused, shared_.options.name, text, now);
  }
  if (ended.kind == changes) {
    shared_.machine.publish();
  } else if (ended.kind == snapshot) {
    ended.snapshot->install();
    wants_snapshot_ = false;
  }
  if (!is_same_session) return;
  if (ended.kind == changes || ended.kind == snapshot) reset_failures();
  perform(session_->handle_stored(ended.kind, now), now);
}

void follower::reset_failures() {
  finder_.reset_failures();
  shared_.storage_refusal.reset();
}

// --- The end of a session ---

void follower::observe(const self_description& other, instant now) {
  if (!session_) return finder_.observe(other, now);
  if (!is_serving_master(other) || !lineage::compare(session_->master().history, other.history).is_successor()) return;
  const std::string text =
      fmt::format("'{}' is master in the higher term {}", other.name, other.history.terms.current());
  end_session(refusal::lower_term, text);
  lose_master(text, now);
}

bool follower::handle_closed(peer_id from, const closed& received, instant now) {
  if (!in_session(received.session, from)) return false;
  finder_.set_master_exited(received.reason == refusal::session_unwanted || received.reason == refusal::storage);
  session_.reset();
  lose_master(received.message, now);
  return true;
}

void follower::handle_peer_gone(peer_id peer, instant now) {
  finder_.handle_peer_gone(peer);
  if (master_peer() == peer) {
    finder_.set_master_exited(true);
    session_.reset();
    lose_master("its connection broke", now);
  } else if (open_deadline_ && upstream_.from == peer) {
    open_deadline_.reset();
    finder_.back_off(now);
  }
}

void follower::end_session(refusal reason, const std::string& text) {
  if (session_) session_->close(reason, text);
  session_.reset();
}

void follower::become_refused(event_kind kind, const std::string& replica, const std::string& text, instant now) {
  startup_deadline_ = instant_never;
  finder_.report_refusal(kind, replica, text);
  finder_.back_off(now);
}

void follower::lose_master(const std::string& text, instant now) {
  shared_.report(event_kind::master_lost, upstream_.replica.name,
                 fmt::format("'{}' has lost master '{}' at change {}: {}", shared_.options.name, upstream_.replica.name,
                             shared_.history().last, text));
  if (shared_.replica_set.master_first) {
    std::vector<replica_info> remaining = shared_.replica_set.replicas;
    std::erase_if(remaining, [&](const replica_info& replica) { return replica.name == upstream_.replica.name; });
    shared_.set_replicas(/*master_first=*/false, std::move(remaining));
  }
  finder_.back_off(now);
}

}  // namespace muster::grid::replication
