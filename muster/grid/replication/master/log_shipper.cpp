#include "muster/grid/replication/master/log_shipper.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

namespace muster::grid::replication {

slave_session* log_shipper::find(session_id id, peer_id from) {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.peer == from ? &found->second : nullptr;
}

void log_shipper::close_unknown_session(peer_id from, session_id id) {
  shared_.send(from,
               closed{.session = id,
                      .reason = refusal::session_unwanted,
                      .message = fmt::format("replica '{}' does not have this session any more", shared_.options.name)},
               shared_.options.versions.min);
}

void log_shipper::handle_appended(peer_id from, const appended& received, instant now) {
  slave_session* slave = find(received.session, from);
  if (slave == nullptr) {
    // Only a master closes an unknown session. If a former master did so after a switchover, its `closed` message could
    // overtake the message that designates the successor.
    if (shared_.role() == role::master) close_unknown_session(from, received.session);
    return;
  }
  if (slave->stage == session_stage::copying ||
      (slave->stage == session_stage::waiting && slave->plan == catch_up_plan::snapshot)) {
    return;
  }
  if (received.last > shared_.history().last || received.last < slave->matched) {
    if (received.last > shared_.history().last) {
      close_session(*slave, refusal::cannot_apply,
                    fmt::format("the slave acknowledges change {}, but this master has changes only up to {}",
                                received.last, shared_.history().last),
                    now);
    }
    return;
  }
  slave->matched = received.last;
  if (received.report && *received.report != slave->info.report) {
    if (const auto recent = shared_.check_release(slave->info.name, *received.report); !recent) {
      return close_session(*slave, refusal::no_common_version, recent.error().message, now);
    }
    slave->info.report = *received.report;
    shared_.journal.remember_replica(slave->info, now);
    if (slave->stage == session_stage::active) refresh_replica_set(now);
  }
  slave->known_replica_set_version = std::max(slave->known_replica_set_version, received.replica_set_version);
  slave->unanswered_heartbeat_at.reset();
  if (slave->sent_through && slave->matched >= *slave->sent_through) slave->sent_through.reset();
  forget_delivered_commits();
  if (slave->stage == session_stage::waiting) slave->stage = session_stage::reading;
  if (slave->stage != session_stage::active && may_become_active(*slave, now)) become_active(*slave, now);
  ship(*slave, now);
}

void log_shipper::handle_snapshot_received(peer_id from, const snapshot_received& received, instant now) {
  slave_session* slave = find(received.session, from);
  if (slave == nullptr) {
    close_unknown_session(from, received.session);
    return;
  }
  if (slave->stage == session_stage::waiting && slave->plan == catch_up_plan::snapshot) start_snapshot(*slave, now);
  if (slave->stage != session_stage::copying) return;
  slave->snapshot->handle_received(received.next_index, now);
  if (!slave->snapshot->finished()) {
    send_chunks(*slave, now);
    return;
  }
  slave->matched = slave->snapshot->last_serial();
  slave->snapshot.reset();
  shared_.report(event_kind::snapshot_sent, slave->info.name,
                 fmt::format("'{}' has received the whole snapshot at change {}", slave->info.name, slave->matched));
  if (slave->purpose == open_purpose::copy) {
    sessions_.erase(received.session);
    return;
  }
  slave->stage = session_stage::reading;
  slave->last_sent = now;
  if (may_become_active(*slave, now)) become_active(*slave, now);
  ship(*slave, now);
}

void log_shipper::start_snapshot(slave_session& slave, instant now) {
  std::vector<log_entry> recent;
  // Along with the snapshot, send the changes that are not yet confirmed to their callers (see
  // `snapshot_chunk::recent`). The log always has them. They need no size limit: `options::proposals_max` limits their
  // number, and `recent` shares their bytes with the log.
  shared_.journal.log().copy_after(shared_.history().acknowledged, std::numeric_limits<std::size_t>::max(), recent);
  slave.snapshot = std::make_unique<snapshot_sender>(shared_.machine.capture(), shared_.history(), std::move(recent),
                                                     shared_.digest, shared_.options);
  slave.snapshot->start(now);
  slave.matched = slave.snapshot->last_serial();
  slave.stage = session_stage::copying;
}

void log_shipper::send_chunks(slave_session& slave, instant now) {
  std::vector<message> chunks;
  slave.snapshot->poll_chunks(slave.id, now, chunks);
  for (auto& chunk : chunks) {
    shared_.send(slave.peer, std::move(chunk), slave.version);
  }
}

bool log_shipper::handle_closed(peer_id from, const closed& received, instant now) {
  slave_session* slave = find(received.session, from);
  if (slave == nullptr) return false;
  if (received.reason == refusal::storage || received.reason == refusal::cannot_apply) {
    delay_join(slave->info.name, now);
  }
  remove_session(*slave, received.reason, received.message, now);
  return true;
}

void log_shipper::handle_peer_gone(peer_id peer, instant now) {
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    slave_session& slave = (it++)->second;
    if (slave.peer == peer) remove_session(slave, std::nullopt, "its connection broke", now);
  }
}

void log_shipper::handle_tick(instant now) {
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    slave_session& slave = (it++)->second;  // advances first, because the slave may be removed
    if (now >= overdue_at(slave)) {
      handle_overdue(slave, now);
      continue;
    }
    if (now < slave.next_send(shared_.options)) continue;
    if (slave.stage == session_stage::copying) {
      send_chunks(slave, now);
    } else if (slave.sent_through) {
      resend(slave, now);
    } else {
      send_append(slave, {}, now);
    }
  }
}

instant log_shipper::next_deadline() const {
  instant out = instant_never;
  for (const auto& [id, slave] : sessions_) {
    out = std::min({out, overdue_at(slave), slave.next_send(shared_.options)});
  }
  return out;
}

instant log_shipper::overdue_at(const slave_session& slave) const {
  instant out = slave.overdue_at(shared_.options);
  if (slave.stage == session_stage::active) {
    const auto oldest = std::ranges::upper_bound(undelivered_, slave.matched, {}, &durable_commit::through);
    if (oldest != undelivered_.end()) {
      out = std::min(out, std::max(oldest->durable_at, slave.active_since) + shared_.options.acknowledge_timeout);
    }
  }
  return out;
}

void log_shipper::forget_delivered_commits() {
  const serial matched = matched_by_all();
  while (!undelivered_.empty() && undelivered_.front().through <= matched) {
    undelivered_.pop_front();
  }
}

void log_shipper::handle_overdue(slave_session& slave, instant now) {
  if (slave.stage == session_stage::joining) {
    // The master has delayed its answers so that this slave could catch up, but the slave was too slow. The master does
    // not try that again until `join_not_before`. Meanwhile the slave becomes active only if it holds every change.
    slave.stage = session_stage::reading;
    slave.join_not_before = now + shared_.options.join_retry_delay;
    return;
  }
  const bool is_responding = now < slave.overdue_at(shared_.options);  // it answers in time, but has fallen behind
  if (is_responding) delay_join(slave.info.name, now);
  const auto timeout =
      slave.stage == session_stage::active ? shared_.options.acknowledge_timeout : shared_.options.catch_up_timeout;
  close_session(slave, refusal::missed_bound,
                fmt::format("the slave did not {} within {} ms", is_responding ? "store a change" : "answer",
                            std::chrono::duration_cast<std::chrono::milliseconds>(timeout).count()),
                now);
}

void log_shipper::delay_join(const std::string& name, instant now) {
  if (join_not_before_.size() >= shared_.options.sessions_max) join_not_before_.clear();
  join_not_before_[name] = now + shared_.options.join_retry_delay;
}

void log_shipper::ship_all(instant now) {
  undelivered_.push_back({shared_.history().last, now});
  forget_delivered_commits();
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    ship((it++)->second, now);
  }
}

void log_shipper::ship(slave_session& slave, instant now) {
  const change_log& log = shared_.journal.log();
  if (!slave.reads_log() || slave.sent_through || slave.matched >= log.last() || !ensure_log_covers(slave, now)) return;
  std::vector<log_entry> entries;
  log.copy_after(slave.matched, shared_.options.message_bytes_max, entries, message_entries_max);
  slave.sent_through = entries.back().number;
  slave.unacknowledged_since = now;
  if (slave.stage == session_stage::reading && now >= slave.join_not_before && *slave.sent_through == log.last()) {
    slave.stage = session_stage::joining;
  }
  send_append(slave, std::move(entries), now);
}

void log_shipper::resend(slave_session& slave, instant now) {
  if (!ensure_log_covers(slave, now)) return;
  std::vector<log_entry> entries;
  shared_.journal.log().copy_after(slave.matched, shared_.options.message_bytes_max, entries, message_entries_max);
  slave.sent_through = entries.back().number;
  send_append(slave, std::move(entries), now);
}

bool log_shipper::ensure_log_covers(slave_session& slave, instant now) {
  if (shared_.journal.log().reaches_back_to(slave.matched)) return true;
  close_session(slave, refusal::log_overrun,
                "the slave lags too far: it needs changes from before the start of the log, so its catch-up restarts",
                now);
  return false;
}

void log_shipper::send_append(slave_session& slave, std::vector<log_entry> entries, instant now) {
  append out;
  out.session = slave.id;
  out.master_term = shared_.history().terms.current();
  out.previous = slave.matched;
  if (entries.empty() && !slave.unanswered_heartbeat_at) slave.unanswered_heartbeat_at = now;
  slave.last_sent_bytes = 0;
  for (const auto& entry : entries) slave.last_sent_bytes += entry.change.size_bytes();
  out.entries = std::move(entries);
  out.acknowledged = shared_.history().acknowledged;
  out.active = slave.stage == session_stage::active;
  out.lacks_arbiter = shared_.memory.lacks_arbiter && slave.version >= version_with_arbiter_state;
  out.replica_set_version = shared_.replica_set.version;
  if (slave.known_replica_set_version < shared_.replica_set.version) out.replicas = shared_.replica_set;
  slave.sent_replica_set_version = shared_.replica_set.version;
  slave.last_sent = now;
  shared_.send(slave.peer, std::move(out), slave.version);
}

bool log_shipper::may_become_active(const slave_session& slave, instant now) const {
  // Normally a slave needs only the changes whose callers have been answered. A slave that recently failed to keep up
  // must hold the unanswered changes too, because their callers must wait for it once it is active. Otherwise a few
  // slow slaves could be dropped and become active in turn, and those callers would wait forever.
  const serial acknowledged = shared_.journal.acknowledged_once_durable();
  return slave.matched >= (now < slave.join_not_before ? std::max(acknowledged, shared_.history().last) : acknowledged);
}

void log_shipper::become_active(slave_session& slave, instant now) {
  slave.stage = session_stage::active;
  slave.active_since = now;
  join_not_before_.erase(slave.info.name);
  shared_.report(event_kind::slave_active, slave.info.name,
                 fmt::format("slave '{}' is active with all changes up to {}", slave.info.name, slave.matched));
  refresh_replica_set(now);
}

void log_shipper::refresh_replica_set(instant now) {
  if (!shared_.is_master_now()) return;
  std::vector<replica_info> serving;
  for (const auto& [id, slave] : sessions_) {
    if (slave.stage == session_stage::active) serving.push_back(slave.info);
  }
  std::ranges::sort(serving, {}, &replica_info::name);
  serving.insert(serving.begin(), {shared_.options.name, shared_.own_report});
  shared_.set_replicas(/*master_first=*/true, std::move(serving));
  for (auto& [id, slave] : sessions_) {
    // A slave with a message in flight gets the new list of replicas with the next message.
    if (slave.reads_log() && !slave.sent_through && slave.known_replica_set_version < shared_.replica_set.version) {
      send_append(slave, {}, now);
    }
  }
}

void log_shipper::close_session(slave_session& slave, refusal reason, const std::string& text, instant now) {
  shared_.send(slave.peer, closed{.session = slave.id, .reason = reason, .message = text}, slave.version);
  remove_session(slave, reason, text, now);
}

void log_shipper::remove_session(slave_session& slave, std::optional<refusal> reason, const std::string& text,
                                 instant now) {
  shared_.report(event_kind::slave_dropped, slave.info.name,
                 fmt::format("the session of '{}' ends at change {}: {}", slave.info.name, slave.matched, text),
                 reason);
  const bool was_active = slave.stage == session_stage::active;
  sessions_.erase(slave.id);
  if (was_active) refresh_replica_set(now);
}

void log_shipper::ping_active(instant now) {
  for (auto& [id, slave] : sessions_) {
    if (slave.stage == session_stage::active && !slave.sent_through) send_append(slave, {}, now);
  }
}

bool log_shipper::await_echo(std::uint64_t version, instant now) {
  bool have_all_answered = true;
  for (auto& [id, slave] : sessions_) {
    if (slave.stage != session_stage::active || slave.known_replica_set_version >= version) continue;
    have_all_answered = false;
    if (!slave.sent_through && slave.sent_replica_set_version < version) send_append(slave, {}, now);
  }
  return have_all_answered;
}

bool log_shipper::has_answered_ping(std::string_view name) const {
  return std::ranges::none_of(sessions_, [&](const auto& entry) {
    return entry.second.info.name == name && entry.second.unanswered_heartbeat_at;
  });
}

void log_shipper::designate(std::string_view successor, const std::string& text) {
  std::erase_if(sessions_, [&](const auto& entry) {
    const slave_session& slave = entry.second;
    if (slave.stage != session_stage::active || slave.info.name != successor ||
        slave.matched != shared_.history().last) {
      return false;
    }
    shared_.send(slave.peer, closed{.session = slave.id, .reason = refusal::handed_over, .message = text},
                 slave.version);
    return true;
  });
}

void log_shipper::end_term(refusal reason, const std::string& text) {
  close_all(reason, text);
  shared_.set_replicas(/*master_first=*/false, {{shared_.options.name, shared_.own_report}});
}

void log_shipper::close_all(refusal reason, const std::string& text) {
  for (auto& [id, slave] : sessions_) {
    shared_.send(slave.peer, closed{.session = id, .reason = reason, .message = text}, slave.version);
  }
  sessions_.clear();
  undelivered_.clear();
}

serial log_shipper::matched_by_all() const {
  serial out = shared_.history().last;
  for (const auto& [id, slave] : sessions_) {
    if (slave.must_acknowledge()) out = std::min(out, slave.matched);
  }
  return out;
}

bool log_shipper::answers_wait_for_slaves() const {
  return std::ranges::any_of(sessions_, [](const auto& entry) { return entry.second.must_acknowledge(); });
}

std::size_t log_shipper::active_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(sessions_, [](const auto& entry) { return entry.second.stage == session_stage::active; }));
}

serial log_shipper::log_needed_after() const {
  serial out = shared_.history().last;
  for (const auto& [id, slave] : sessions_) {
    const bool needs_log = slave.stage != session_stage::waiting || slave.plan == catch_up_plan::log;
    if (needs_log && slave.purpose == open_purpose::follow) out = std::min(out, slave.matched);
  }
  return out;
}

bool log_shipper::is_active(peer_id peer) const {
  return std::ranges::any_of(sessions_, [&](const auto& entry) {
    return entry.second.stage == session_stage::active && entry.second.peer == peer;
  });
}

bool log_shipper::is_active(const listed_replica& replica) const {
  return std::ranges::any_of(sessions_, [&](const auto& entry) {
    const slave_session& slave = entry.second;
    return slave.stage == session_stage::active && slave.disk == replica.disk && slave.info.name == replica.name;
  });
}

std::vector<listed_replica> log_shipper::listable_slaves(serial needed) const {
  std::vector<listed_replica> out;
  for (const auto& [id, slave] : sessions_) {
    if (slave.stage == session_stage::active && !slave.disk.is_none() && slave.matched >= needed) {
      out.push_back({slave.info.name, slave.disk});
    }
  }
  return out;
}

std::optional<peer_id> log_shipper::peer_of(std::string_view name) const {
  for (const auto& [id, slave] : sessions_) {
    if (slave.stage == session_stage::active && slave.info.name == name) return slave.peer;
  }
  return std::nullopt;
}

std::vector<slave_status> log_shipper::slaves() const {
  std::vector<slave_status> out;
  for (const auto& [id, slave] : sessions_) {
    if (slave.purpose == open_purpose::follow) {
      out.push_back({.name = slave.info.name,
                     .peer = slave.peer,
                     .active = slave.stage == session_stage::active,
                     .receives_snapshot = slave.stage == session_stage::copying,
                     .matched = slave.matched});
    }
  }
  std::ranges::sort(out, {}, &slave_status::name);
  return out;
}

}  // namespace muster::grid::replication
