// The part of the class `log_shipper` that accepts and refuses sessions. Another replica opens a session to follow this
// one as a slave, or to copy its database.
#include <utility>

#include <fmt/format.h>

#include "muster/grid/replication/master/log_shipper.hpp"

namespace muster::grid::replication {

namespace {

bool is_from_same_slave(const slave_session& session, const open& received) {
  return received.purpose == open_purpose::follow && session.purpose == open_purpose::follow &&
         session.info.name == received.from.name;
}

}  // namespace

std::optional<log_shipper::objection> log_shipper::reason_to_refuse(const open& received,
                                                                    const follow_verdict& verdict) const {
  const self_description self = shared_.describe_self();
  if (const auto recent = shared_.check_release(received.from.name, received.from.report); !recent) {
    return objection{refusal::no_common_version, recent.error().message};
  }
  if (!common_version(shared_.options.versions, received.from.versions)) {
    return objection{refusal::no_common_version, no_common_version_message(self, received.from)};
  }
  const bool has_started =
      shared_.is_master_now() || shared_.phase() == phase::stepped_down || self.role == role::slave;
  if (received.purpose == open_purpose::copy) {
    if (!self.history.has_database() || !has_started) {
      return objection{refusal::not_ready, fmt::format("replica '{}' has no database to copy yet", self.name)};
    }
  } else {
    if (self.role != role::master) {
      return objection{refusal::not_master, fmt::format("replica '{}' is a slave, not a master", self.name)};
    }
    if (shared_.phase() == phase::stepped_down) {
      return objection{refusal::stepped_down, fmt::format("master '{}' accepts no more changes: {}", self.name,
                                                          shared_.text_of(*shared_.state_condition()))};
    }
    if (!shared_.is_master_now()) {
      return objection{refusal::not_ready, fmt::format("master '{}' is starting", self.name)};
    }
    // As in IceGrid, a read-only master accepts no slaves: the operator wants to inspect its data before it spreads.
    if (shared_.phase() == phase::read_only) {
      return objection{refusal::session_unwanted,
                       fmt::format("master '{}' was started with --readonly: slaves can synchronize with it only after "
                                   "a restart without this option",
                                   self.name)};
    }
    bool is_name_taken = received.from.name == self.name;
    for (const auto& [id, session] : sessions_) {
      is_name_taken =
          is_name_taken || (is_from_same_slave(session, received) && session.incarnation != received.from.incarnation);
    }
    if (is_name_taken) return objection{refusal::duplicate_name, duplicate_name_message(received.from.name)};
    if (verdict.refused) return objection{*verdict.refused, verdict.message};
    // Compare the checksum of the slave's last change with this master's log. A master whose disk was restored from a
    // snapshot reuses serials within its term, and only the checksums reveal that.
    const auto& slave = received.from;
    const auto own_change = shared_.journal.log().checksum_of(slave.history.last);
    if (!verdict.has_tail && own_change && slave.evidence.last_change.value_or(*own_change) != *own_change) {
      return objection{refusal::lost_acknowledged,
                       fmt::format("slave '{0}' and master '{1}' hold different changes under the number {2}, so one "
                                   "of their disks was rolled back to an older state. To keep the slave's changes, "
                                   "stop '{1}' and promote '{0}' with --force. To discard them, run {3}",
                                   slave.name, self.name, slave.history.last, rejoin_command(slave.name))};
    }
  }
  if (sessions_.size() >= shared_.options.sessions_max) {
    return objection{refusal::not_ready, fmt::format("replica '{}' already serves {} replicas, which is its limit; to "
                                                     "allow more, raise Muster.Registry.SlavesMax",
                                                     self.name, sessions_.size())};
  }
  return std::nullopt;
}

void log_shipper::refuse(peer_id from, const open& received, objection cause, instant now) {
  const bool is_temporary = cause.reason == refusal::not_master || cause.reason == refusal::not_ready;
  if (!is_temporary) {
    constexpr std::size_t remembered_max = 64;
    if (reported_refusals_.size() >= remembered_max && !reported_refusals_.contains(received.from.name)) {
      reported_refusals_.clear();
    }
    if (std::exchange(reported_refusals_[received.from.name], {cause.message, now}).message != cause.message) {
      shared_.report(event_kind::slave_refused, received.from.name, cause.message);
    }
  }
  shared_.send(from, refused{.attempt = received.attempt,
                             .reason = cause.reason,
                             .message = std::move(cause.message),
                             .from = shared_.describe_self()});
}

std::map<std::string, std::string> log_shipper::recent_refusals(instant now) const {
  std::map<std::string, std::string> out;
  for (const auto& [name, refused_one] : reported_refusals_) {
    // Skip old refusals: a rejected replica that is still running would have retried within this time.
    if (now < refused_one.repeated_at + 3 * shared_.options.retry_delay_max) out.emplace(name, refused_one.message);
  }
  return out;
}

void log_shipper::handle_open(peer_id from, const open& received, instant now) {
  if (received.from.incarnation == shared_.incarnation) return;  // this process sent the message
  // A process has at most one session per purpose (follow or copy), and numbers its attempts to open it. A higher
  // number replaces the session. A lower number is a late duplicate. The same number means that our answer was lost.
  for (auto& [id, session] : sessions_) {
    if (session.incarnation != received.from.incarnation || session.purpose != received.purpose) continue;
    if (received.attempt < session.attempt) return;
    if (received.attempt == session.attempt) {
      if (session.stage == session_stage::waiting) answer_open(session);
      return;
    }
    remove_session(session, refusal::session_unwanted, "the replica has opened a new session", now);
    break;
  }
  const follow_verdict verdict = check_follow(received.from, shared_.describe_self());
  if (auto cause = reason_to_refuse(received, verdict)) {
    refuse(from, received, *std::move(cause), now);
    return;
  }
  admit(from, received, verdict, now);
}

void log_shipper::admit(peer_id from, const open& received, const follow_verdict& verdict, instant now) {
  reported_refusals_.erase(received.from.name);
  slave_session slave;
  do {
    slave.id = session_id{shared_.random()};
  } while (sessions_.contains(slave.id));
  slave.peer = from;
  slave.version = *common_version(shared_.options.versions, received.from.versions);
  slave.attempt = received.attempt;
  slave.purpose = received.purpose;
  slave.info = {received.from.name, received.from.report};
  slave.incarnation = received.from.incarnation;
  slave.disk = received.from.disk;
  slave.last_sent = now;
  // If this slave recently failed to keep up, callers must not wait for it while it catches up in the new session.
  if (const auto found = join_not_before_.find(slave.info.name); found != join_not_before_.end()) {
    slave.join_not_before = found->second;
  }
  slave.matched = verdict.fork;  // the last change that slave and master have in common
  // A slave that has missed more than `log_entries_max` changes gets a snapshot, even if the log happens to hold them
  // all. The snapshot is faster. A slave that holds changes which this replica lacks (`has_tail`) also gets one.
  const std::uint64_t missed = shared_.history().last.value() - verdict.fork.value();
  const bool uses_log = received.purpose == open_purpose::follow && received.from.history.has_database() &&
                        !received.wants_snapshot && !verdict.has_tail && missed <= shared_.options.log_entries_max &&
                        shared_.journal.log().reaches_back_to(verdict.fork);
  slave.plan = uses_log ? catch_up_plan::log : catch_up_plan::snapshot;

  std::string method = uses_log
                           ? fmt::format("using the log from change {} to {}", verdict.fork, shared_.history().last)
                           : fmt::format("using a snapshot at change {} or later", shared_.history().last);
  if (received.purpose == open_purpose::copy) {
    shared_.report(event_kind::slave_opened, slave.info.name,
                   fmt::format("replica '{}' has begun to copy this replica's database", slave.info.name));
  } else {
    shared_.journal.mark_term_followed(now);  // a slave now depends on this term, so it cannot be undone
    shared_.report(event_kind::slave_opened, slave.info.name,
                   fmt::format("slave '{}' catches up {}{}", slave.info.name, method,
                               verdict.has_tail ? "; it saves its unreplicated changes to a file and drops them" : ""));
    shared_.journal.remember_replica(slave.info, now);
  }
  answer_open(sessions_.emplace(slave.id, std::move(slave)).first->second);
}

void log_shipper::answer_open(slave_session& slave) {
  const replica_set known{.replicas = shared_.journal.meta().known_replicas};
  shared_.send(slave.peer,
               opened{.attempt = slave.attempt,
                      .session = slave.id,
                      .version = slave.version,
                      .plan = slave.plan,
                      .from = shared_.describe_self(),
                      .replicas = slave.purpose == open_purpose::copy ? known : shared_.replica_set},
               slave.version);
}

}  // namespace muster::grid::replication
