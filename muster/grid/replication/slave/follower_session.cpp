// The functions of `follower` for an open session.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/replication/slave/follower.hpp"

namespace muster::replication {

bool follower::in_session(session_id id, peer_id from) const {
  return session_ && session_->id == id && session_->peer == from;
}

void follower::begin_session(instant now) {
  stage_ = session_->plan == catch_up_plan::log ? stage::adopting : stage::receiving;
  resume_writes(now);
}

void follower::resume_writes(instant now) {
  if (!shared_.is_store_idle()) return;
  if (stage_ == stage::receiving) {
    if (!receiver_) {
      receiver_.emplace(shared_, session_->master);
      acknowledge(now);
    }
    take_next_chunk(now);
  } else if (stage_ == stage::following && session_->deferred) {
    apply(*std::exchange(session_->deferred, std::nullopt), now);
  } else if (stage_ == stage::adopting) {
    // This replica must store the master's term before it acknowledges any change from that master. Otherwise it could
    // follow a lower term after a restart.
    durable_meta after = meta_as_slave();
    after.history.terms = session_->master.history.terms;
    if (after == shared_.journal.meta()) {
      stage_ = stage::following;
      acknowledge(now);
    } else {
      begin_write(write_kind::terms, shared_.journal.begin_meta(std::move(after)));
    }
  }
}

durable_meta follower::meta_as_slave() const {
  durable_meta out = shared_.journal.meta();
  out.last_role = role::slave;
  out.disk = upstream_.replica.disk.is_none() ? uuid{} : shared_.disk;
  out.appointed = shared_.persisted_role_for(role::slave);
  out.lost.reset();
  return out;
}

void follower::begin_write(write_kind kind, commit next) {
  pending_write_ = kind;
  writing_session_ = session_->id;
  shared_.begin_write(write_purpose::data, std::move(next));
}

void follower::acknowledge(instant now) {
  session_->last_sent = now;
  if (stage_ == stage::receiving) {
    shared_.send(session_->peer, snapshot_received{.session = session_->id, .next_index = receiver_->next_index()},
                 session_->version);
  } else {
    appended out{
        .session = session_->id, .last = shared_.history().last, .replica_set_version = session_->replica_set_version};
    if (has_new_endpoints_ && !replica_set_shows_own_endpoints()) out.endpoints = shared_.endpoints;
    shared_.send(session_->peer, std::move(out), session_->version);
  }
}

bool follower::replica_set_shows_own_endpoints() const {
  return std::ranges::contains(shared_.replica_set.replicas, replica_info{shared_.options.name, shared_.endpoints});
}

void follower::handle_append(peer_id from, append received, instant now) {
  if (!in_session(received.session, from) || received.master_term != session_->master.history.terms.current()) return;
  session_->last_received = now;
  if (stage_ != stage::following) {
    return;  // an old duplicate: the master sends no changes until this replica is ready for them
  }
  update_from_master(received, now);
  // A master that was still starting when the session opened announces its version only now.
  if (received.replicas) {
    if (const auto recent = shared_.check_release(session_->master.name, session_->master.endpoints); !recent) {
      end_session(refusal::no_common_version, recent.error().message);
      return lose_master(recent.error().message, now);
    }
  }
  if (!shared_.is_store_idle()) {
    // Keep this message until the current write to the store ends. It is enough to keep one message, because the
    // master sends only one batch of changes at a time. But a heartbeat must not overwrite that batch.
    if (!session_->deferred || !received.entries.empty()) session_->deferred = std::move(received);
    return;
  }
  apply(std::move(received), now);
}

void follower::update_from_master(const append& received, instant now) {
  session_->acknowledged = std::max(session_->acknowledged, received.acknowledged);
  if (received.replicas && received.replicas->version > session_->replica_set_version) {
    session_->replica_set_version = received.replicas->version;
    for (const auto& replica : received.replicas->replicas) {
      if (replica.name != shared_.options.name) shared_.journal.remember_replica(replica, now);
    }
    shared_.set_replicas(received.replicas->master_first, received.replicas->replicas);
    const auto& replicas = received.replicas->replicas;
    if (received.replicas->master_first && !replicas.empty() && replicas.front().name == session_->master.name) {
      session_->master.endpoints = replicas.front().endpoints;
    }
  }
  if (received.active) {
    shared_.memory.last_contact = now;
    shared_.memory.last_sound_contact = received.lacks_arbiter ? instant::min() : now;
  }
  if (received.active && !std::exchange(session_->is_active, true)) {
    startup_deadline_ = instant_never;
    reset_failures();
    shared_.report(event_kind::slave_caught_up, session_->master.name,
                   fmt::format("'{}' has caught up with master '{}' at change {}", shared_.options.name,
                               session_->master.name, shared_.history().last));
  }
}

void follower::reset_failures() {
  failures_ = 0;
  last_failure_.clear();
  shared_.storage_refusal.reset();
}

void follower::apply(append received, instant now) {
  const serial last = shared_.history().last;
  std::erase_if(received.entries, [&](const log_entry& entry) { return entry.number <= last; });
  if (received.entries.empty() || received.entries.front().number != next(last)) {
    // There are no new changes, or a lost message has left a gap. The acknowledgement tells the master where to
    // continue.
    shared_.journal.advance_acknowledged(std::min(session_->acknowledged, last), now);
    // A change counts as replicated once another replica holds it too. The master holds all acknowledged changes.
    shared_.journal.advance_replicated(shared_.history().acknowledged, now);
    acknowledge(now);
    return;
  }
  std::vector<row_write> rows;
  for (const auto& entry : received.entries) {
    if (auto staged = shared_.machine.stage(entry.number, entry.change.view(), rows); !staged) {
      shared_.machine.discard();
      wants_snapshot_ = true;
      handle_apply_failure(fmt::format("the master's change {} does not apply to the data of '{}' ({}): the replica "
                                       "resynchronises from a snapshot",
                                       entry.number, shared_.options.name, staged.error().message),
                           now);
      return;
    }
  }
  durable_meta after = shared_.journal.meta();
  after.history.last = received.entries.back().number;
  after.history.acknowledged =
      std::max(after.history.acknowledged, std::min(session_->acknowledged, after.history.last));
  after.history.replicated = std::max(after.history.replicated, after.history.acknowledged);
  begin_write(write_kind::changes,
              shared_.journal.begin_changes(std::move(received.entries), std::move(rows), std::move(after), last));
}

void follower::handle_snapshot_chunk(peer_id from, snapshot_chunk received, instant now) {
  if (!in_session(received.session, from)) return;
  session_->last_received = now;
  if (stage_ != stage::receiving || !receiver_) {
    if (stage_ == stage::following && session_->plan == catch_up_plan::snapshot) {
      // The snapshot is already installed. Acknowledge again, because the first acknowledgement may have been lost.
      shared_.send(from, snapshot_received{.session = received.session, .next_index = received.index + 1},
                   session_->version);
    }
    return;
  }
  if (!receiver_->offer(std::move(received))) {
    acknowledge(now);
    return;
  }
  resume_writes(now);
}

void follower::take_next_chunk(instant now) {
  auto chunk = receiver_->take_next();
  if (!chunk) return;
  if (chunk->is_last && chunk->history.terms != session_->master.history.terms) {
    return handle_apply_failure(
        fmt::format("the snapshot that '{}' sent to '{}' is inconsistent: its term differs from the "
                    "one that the master announced, so the slave will request a new snapshot",
                    session_->master.name, shared_.options.name),
        now);
  }
  auto step = receiver_->begin_commit(*chunk, meta_as_slave());
  if (!step) return handle_apply_failure(step.error().message, now);
  begin_write(chunk->is_last ? write_kind::snapshot : write_kind::chunk, *std::move(step));
}

void follower::handle_committed(const result<void>& outcome, instant now) {
  const write_kind kind = std::exchange(pending_write_, write_kind::nothing);
  const bool is_same_session = session_ && session_->id == writing_session_;
  if (!outcome) {
    if (kind == write_kind::changes) shared_.machine.discard();
    receiver_.reset();
    if (is_same_session) {
      const std::string text =
          fmt::format("'{}' cannot store its master's data: {}", shared_.options.name, outcome.error().message);
      end_session(refusal::storage, text);
      become_refused(event_kind::storage_refused, shared_.options.name, text, now);
      back_off(now);
    }
    return;
  }
  if (kind == write_kind::changes) {
    shared_.machine.publish();
  } else if (kind == write_kind::snapshot) {
    receiver_->install();
    wants_snapshot_ = false;
  }
  if (!is_same_session) {
    receiver_.reset();
    return;
  }
  // The write may have blocked this thread for longer than `master_silence_timeout`. The master's messages could not be
  // received meanwhile, so restart the timeout.
  session_->last_received = now;
  switch (kind) {
    case write_kind::nothing: break;
    case write_kind::terms:
      stage_ = stage::following;
      acknowledge(now);
      break;
    case write_kind::changes:
      reset_failures();
      acknowledge(now);
      break;
    case write_kind::chunk:
      receiver_->mark_stored();
      acknowledge(now);
      break;
    case write_kind::snapshot:
      receiver_->mark_stored();
      acknowledge(now);
      receiver_.reset();
      reset_failures();
      stage_ = stage::following;
      break;
  }
  resume_writes(now);
}

void follower::handle_apply_failure(const std::string& text, instant now) {
  shared_.report(event_kind::apply_failed, session_->master.name, text);
  end_session(refusal::cannot_apply, text);
  back_off(now);
}

void follower::end_session(std::optional<refusal> reason, const std::string& text) {
  if (!session_) return;
  if (reason) {
    shared_.send(session_->peer, closed{.session = session_->id, .reason = *reason, .message = text},
                 session_->version);
  }
  session_.reset();
  if (pending_write_ == write_kind::nothing) receiver_.reset();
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
  back_off(now);
}

bool follower::handle_closed(peer_id from, const closed& received, instant now) {
  if (!in_session(received.session, from)) return false;
  has_seen_master_exit_ = received.reason == refusal::session_unwanted || received.reason == refusal::storage;
  end_session(std::nullopt, received.message);
  lose_master(received.message, now);
  return true;
}

void follower::handle_peer_gone(peer_id peer, instant now) {
  discovery_.handle_peer_gone(peer);
  if (session_ && session_->peer == peer) {
    has_seen_master_exit_ = true;
    end_session(std::nullopt, {});
    lose_master("its connection broke", now);
  } else if (stage_ == stage::opening && upstream_.from == peer) {
    back_off(now);
  }
}

void follower::handle_tick(instant now) {
  if (now >= startup_deadline_) startup_deadline_ = instant_never;
  switch (stage_) {
    case stage::stopped: return;
    case stage::backing_off:
      if (now >= due_) search(now);
      return;
    case stage::searching:
      // The store may still be writing changes of the previous master. Wait for that write, so that the history that
      // this replica reports to the next master includes these changes.
      if (now >= stage_deadline()) finish_search(now);
      return;
    case stage::opening:
      if (now >= due_) back_off(now);
      return;
    case stage::saving_tail:
    case stage::adopting: return;
    case stage::following:
    case stage::receiving: break;
  }
  if (shared_.pending_write() == write_purpose::data) return;
  if (now >= session_->last_received + silence_timeout()) {
    end_session(refusal::missed_bound,
                fmt::format("'{}' has not heard from its master for too long", shared_.options.name));
    lose_master("it has stopped responding", now);
  } else if (now >= std::max(session_->last_received, session_->last_sent) + 2 * shared_.options.resend_interval) {
    acknowledge(now);
  }
}

duration follower::silence_timeout() const {
  return stage_ == stage::receiving ? shared_.options.catch_up_timeout : shared_.options.master_silence_timeout;
}

instant follower::next_deadline() const { return std::min(stage_deadline(), startup_deadline_); }

instant follower::stage_deadline() const {
  switch (stage_) {
    case stage::backing_off:
    case stage::opening: return due_;
    case stage::searching:
      return shared_.pending_write() == write_purpose::data ? instant_never
                                                            : std::max(discovery_.deadline(), search_held_until_);
    case stage::following:
    case stage::receiving:
      if (shared_.pending_write() == write_purpose::data) return instant_never;
      return std::min(session_->last_received + silence_timeout(),
                      std::max(session_->last_received, session_->last_sent) + 2 * shared_.options.resend_interval);
    case stage::stopped:
    case stage::saving_tail:
    case stage::adopting: break;
  }
  return instant_never;
}

}  // namespace muster::replication
