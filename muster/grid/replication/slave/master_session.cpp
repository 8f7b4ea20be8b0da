#include "muster/grid/replication/slave/master_session.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace muster::grid::replication {

master_session::master_session(shared_state& shared, const peer_search::answer& upstream, const opened& granted,
                               instant now)
    : shared_{shared},
      id_{granted.session},
      peer_{upstream.from},
      version_{granted.version},
      plan_{granted.plan},
      master_has_arbiter_{!upstream.replica.disk.is_none()},
      master_{granted.from},
      replica_set_version_{granted.replicas.version},
      last_received_{now},
      last_sent_{now} {}

follow_verdict master_session::check_master() const {
  const self_description self = shared_.describe_self();
  follow_verdict verdict = check_follow(self, master_);
  const auto refuse = [](refusal reason, std::string text) {
    return follow_verdict{.refused = reason, .message = std::move(text), .fork = {}};
  };
  if (const auto recent = shared_.check_release(master_.name, master_.report); !recent) {
    return refuse(refusal::no_common_version, recent.error().message);
  }
  if (!common_version(self.versions, {version_, version_})) {
    return refuse(refusal::no_common_version, no_common_version_message(self, master_));
  }
  if (verdict.refused) return verdict;
  if (plan_ == catch_up_plan::log && (!self.history.has_database() || verdict.fork != self.history.last)) {
    return refuse(refusal::cannot_apply,
                  fmt::format("the log of master '{}' would continue after change {}, but the last change of '{}' is "
                              "{}, so the slave cannot catch up from that log and will try again",
                              master_.name, verdict.fork, self.name, self.history.last));
  }
  if (verdict.has_tail && !shared_.journal.log().reaches_back_to(verdict.fork)) {
    return refuse(refusal::cannot_apply,
                  fmt::format("'{}' holds changes after {} that master '{}' lacks, and its log no longer has all of "
                              "them, so they cannot be saved. To back up its data and copy the master's, run {}",
                              self.name, verdict.fork, master_.name, rejoin_command(self.name)));
  }
  return verdict;
}

master_session::step master_session::begin(instant now) {
  stage_ = plan_ == catch_up_plan::log ? stage::adopting : stage::receiving;
  return resume_writes(now);
}

master_session::step master_session::resume_writes(instant now) {
  if (!shared_.is_store_idle()) return {};
  if (stage_ == stage::adopting) return adopt_terms(now);
  if (stage_ == stage::following && deferred_) return apply(*std::exchange(deferred_, std::nullopt), now);
  if (stage_ != stage::receiving) return {};
  if (!receiver_) {
    receiver_ = std::make_shared<snapshot_receiver>(shared_, master_);
    acknowledge(now);
  }
  return take_next_chunk();
}

// This replica must store the master's term before it acknowledges any change from that master. Otherwise it could
// follow a lower term after a restart.
master_session::step master_session::adopt_terms(instant now) {
  durable_meta after = meta_as_slave();
  after.history.terms = master_.history.terms;
  if (after != shared_.journal.meta()) return write{write_kind::terms, shared_.journal.begin_meta(std::move(after))};
  stage_ = stage::following;
  acknowledge(now);
  return {};
}

durable_meta master_session::meta_as_slave() const {
  durable_meta out = shared_.journal.meta();
  out.last_role = role::slave;
  out.disk = master_has_arbiter_ ? shared_.disk : uuid{};
  out.appointed = shared_.persisted_role_for(role::slave);
  out.lost.reset();
  return out;
}

void master_session::acknowledge(instant now) {
  last_sent_ = now;
  if (stage_ == stage::receiving) {
    shared_.send(peer_, snapshot_received{.session = id_, .next_index = receiver_->next_index()}, version_);
  } else {
    appended out{.session = id_, .last = shared_.history().last, .replica_set_version = replica_set_version_};
    if (has_new_report_ && !replica_set_shows_own_report()) out.report = shared_.own_report;
    shared_.send(peer_, std::move(out), version_);
  }
}

bool master_session::replica_set_shows_own_report() const {
  return std::ranges::contains(shared_.replica_set.replicas, replica_info{shared_.options.name, shared_.own_report});
}

void master_session::announce_report(instant now) {
  has_new_report_ = true;
  if (stage_ == stage::following && shared_.is_store_idle()) acknowledge(now);
}

void master_session::close(refusal reason, const std::string& text) {
  shared_.send(peer_, closed{.session = id_, .reason = reason, .message = text}, version_);
}

master_session::step master_session::handle_append(append received, instant now) {
  if (received.master_term != master_.history.terms.current()) return {};
  last_received_ = now;
  // The master sends no changes until this replica is ready for them, so an earlier message is an old duplicate.
  if (stage_ != stage::following) return {};
  update_from_master(received, now);
  // A master that was still starting when the session opened announces its version only now.
  if (received.replicas) {
    if (const auto recent = shared_.check_release(master_.name, master_.report); !recent) {
      return master_lost{refusal::no_common_version, recent.error().message, recent.error().message};
    }
  }
  if (shared_.is_store_idle()) return apply(std::move(received), now);
  // Keep this message until the current write to the store ends. It is enough to keep one message, because the master
  // sends only one batch of changes at a time. But a heartbeat must not overwrite that batch.
  if (!deferred_ || !received.entries.empty()) deferred_ = std::move(received);
  return {};
}

void master_session::update_from_master(const append& received, instant now) {
  acknowledged_ = std::max(acknowledged_, received.acknowledged);
  if (received.replicas && received.replicas->version > replica_set_version_) {
    replica_set_version_ = received.replicas->version;
    for (const auto& replica : received.replicas->replicas) {
      if (replica.name != shared_.options.name) shared_.journal.remember_replica(replica, now);
    }
    shared_.set_replicas(received.replicas->master_first, received.replicas->replicas);
    const auto& replicas = received.replicas->replicas;
    if (received.replicas->master_first && !replicas.empty() && replicas.front().name == master_.name) {
      master_.report = replicas.front().report;
    }
  }
  if (received.active) {
    shared_.memory.last_contact = now;
    shared_.memory.last_sound_contact = received.lacks_arbiter ? instant::min() : now;
  }
  if (received.active && !std::exchange(is_active_, true)) {
    shared_.report(event_kind::slave_caught_up, master_.name,
                   fmt::format("'{}' has caught up with master '{}' at change {}", shared_.options.name, master_.name,
                               shared_.history().last));
  }
}

master_session::step master_session::apply(append received, instant now) {
  const serial last = shared_.history().last;
  std::erase_if(received.entries, [&](const log_entry& entry) { return entry.number <= last; });
  if (received.entries.empty() || received.entries.front().number != lineage::next(last)) {
    // There are no new changes, or a lost message has left a gap. The acknowledgement tells the master where to
    // continue.
    shared_.journal.advance_acknowledged(std::min(acknowledged_, last), now);
    // A change counts as replicated once another replica holds it too. The master holds all acknowledged changes.
    shared_.journal.advance_replicated(shared_.history().acknowledged, now);
    acknowledge(now);
    return {};
  }
  std::vector<row_write> rows;
  for (const auto& entry : received.entries) {
    if (auto staged = shared_.machine.stage(entry.number, entry.change.view(), rows); !staged) {
      shared_.machine.discard();
      return apply_failure{fmt::format("the master's change {} does not apply to the data of '{}' ({}): the replica "
                                       "resynchronises from a snapshot",
                                       entry.number, shared_.options.name, staged.error().message),
                           /*needs_snapshot=*/true};
    }
  }
  durable_meta after = shared_.journal.meta();
  after.history.last = received.entries.back().number;
  after.history.acknowledged = std::max(after.history.acknowledged, std::min(acknowledged_, after.history.last));
  after.history.replicated = std::max(after.history.replicated, after.history.acknowledged);
  return write{write_kind::changes,
               shared_.journal.begin_changes(std::move(received.entries), std::move(rows), std::move(after), last)};
}

master_session::step master_session::handle_snapshot_chunk(snapshot_chunk received, instant now) {
  last_received_ = now;
  if (stage_ == stage::following && plan_ == catch_up_plan::snapshot) {
    // The snapshot is already installed. Acknowledge again, because the first acknowledgement may have been lost.
    shared_.send(peer_, snapshot_received{.session = id_, .next_index = received.index + 1}, version_);
  }
  if (!receiver_) return {};
  if (receiver_->offer(std::move(received))) return resume_writes(now);
  acknowledge(now);
  return {};
}

master_session::step master_session::take_next_chunk() {
  const auto chunk = receiver_->take_next();
  if (!chunk) return {};
  if (chunk->is_last && chunk->history.terms != master_.history.terms) {
    return apply_failure{
        fmt::format("the snapshot that '{}' sent to '{}' is inconsistent: its term differs from the "
                    "one that the master announced, so the slave will request a new snapshot",
                    master_.name, shared_.options.name)};
  }
  auto content = receiver_->begin_commit(*chunk, meta_as_slave());
  if (!content) return apply_failure{content.error().message};
  if (chunk->is_last) return write{write_kind::snapshot, *std::move(content), receiver_};
  return write{write_kind::chunk, *std::move(content)};
}

master_session::step master_session::handle_stored(write_kind kind, instant now) {
  // The write may have blocked this thread for longer than `master_silence_timeout`. The master's messages could not be
  // received meanwhile, so restart the timeout.
  last_received_ = now;
  if (receiver_) receiver_->mark_stored();
  if (kind == write_kind::terms) stage_ = stage::following;
  acknowledge(now);
  // The last chunk is acknowledged like the others, so the stage changes only afterwards.
  if (kind == write_kind::snapshot) {
    receiver_.reset();
    stage_ = stage::following;
  }
  return resume_writes(now);
}

master_session::step master_session::handle_tick(instant now) {
  if (now < next_deadline()) return {};
  if (now >= silence_deadline()) {
    return master_lost{refusal::missed_bound,
                       fmt::format("'{}' has not heard from its master for too long", shared_.options.name),
                       "it has stopped responding"};
  }
  acknowledge(now);
  return {};
}

instant master_session::silence_deadline() const {
  const auto& limits = shared_.options;
  return last_received_ + (stage_ == stage::receiving ? limits.catch_up_timeout : limits.master_silence_timeout);
}

instant master_session::next_deadline() const {
  const bool awaits_master = stage_ == stage::following || stage_ == stage::receiving;
  if (!awaits_master || shared_.pending_write() == write_purpose::data) return instant_never;
  return std::min(silence_deadline(), std::max(last_received_, last_sent_) + 2 * shared_.options.resend_interval);
}

}  // namespace muster::grid::replication
