#include "muster/replication/replica.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "muster/replication/follower.hpp"
#include "muster/replication/leader.hpp"
#include "muster/replication/log_shipper.hpp"
#include "muster/replication/shared_state.hpp"
#include "muster/replication/starter.hpp"

namespace muster::replication {

namespace {

result<void> check(const options& options) {
  if (options.name.empty()) {
    return fail(errc::invalid_argument, "a replica needs a name: IceGrid.Registry.ReplicaName is empty");
  }
  if (options.versions.min == handshake_version || options.versions.min > options.versions.max) {
    return fail(errc::invalid_argument, "the protocol versions {} to {} are invalid: use a range within 1 to 255",
                options.versions.min, options.versions.max);
  }
  if (options.batch_changes_max == 0 || options.message_bytes_max == 0 || options.snapshot_window_chunks == 0 ||
      options.sessions_max == 0) {
    return fail(errc::invalid_argument,
                "a limit of the replication protocol is 0, so nothing could be sent: use 1 or more");
  }
  if (options.initdb_from_replica && options.initdb_from_replica->empty()) {
    return fail(errc::invalid_argument, "--initdb-from-replica needs the name of a replica");
  }
  return {};
}

}  // namespace

/// Connects the parts of a replica. It passes each input to the part that it concerns, and then begins all work that
/// the input has made possible.
class replica::state {
 public:
  state(options options, durable_meta meta, change_log log, state_machine& machine, prng& random)
      : shared_{std::move(options), std::move(meta), std::move(log), machine, random},
        shipper_{shared_},
        starter_{shared_} {}

  void start(instant now) {
    if (shared_.options.initdb_from_replica) {
      copier_.emplace(shared_, *shared_.options.initdb_from_replica);
      copier_->start(now);
    } else {
      starter_.start(now);
    }
    proceed(now);
  }

  // --- inputs ---

  void propose(ticket id, bytes change, instant now) {
    notice(now);
    if (auto refusal = why_no_changes()) {
      shared_.complete(id, fail(*std::move(refusal)));
      return;
    }
    leader_->handle_proposal(id, std::move(change));
  }

  void barrier(ticket id, instant now) {
    notice(now);
    if (auto refusal = why_no_changes()) {
      shared_.complete(id, fail(*std::move(refusal)));
      return;
    }
    leader_->handle_barrier(id, now);
  }

  void message_from(peer_id from, message received, instant now) {
    if (halted()) return;
    notice(now);
    std::visit([&](auto&& content) { take(from, std::forward<decltype(content)>(content), now); }, std::move(received));
    proceed(now);
  }

  void peer_gone(peer_id peer, instant now) {
    notice(now);
    shipper_.handle_peer_gone(peer, now);
    if (copier_) copier_->handle_peer_gone(peer, now);
    if (follower_) follower_->handle_peer_gone(peer, now);
    proceed(now);
  }

  void committed(const result<void>& outcome, instant now) {
    MUSTER_INVARIANT(shared_.current_step_owner != step_owner::none, "each outcome belongs to a step");
    notice(now);
    const step_owner owner = std::exchange(shared_.current_step_owner, step_owner::none);
    if (outcome) {
      shared_.journal.succeed();
    } else {
      shared_.journal.fail(now);
    }
    if (!outcome && (owner == step_owner::leader || owner == step_owner::follower)) {
      shared_.storage_trouble =
          fmt::format("'{}' cannot store new changes: {}", shared_.options.name, outcome.error().message);
    }
    switch (owner) {
      case step_owner::none:
      case step_owner::flush: break;
      case step_owner::starter: starter_.handle_committed(outcome); break;
      case step_owner::leader: leader_->handle_committed(outcome, now); break;
      case step_owner::follower: (copier_ ? *copier_ : *follower_).handle_committed(outcome, now); break;
    }
    if (!outcome && outcome.error().code == errc::io_error) storage_failed(outcome.error(), now);
    proceed(now);
  }

  void tail_saved(const result<std::string>& outcome, instant now) {
    if (copier_) {
      copier_->handle_tail_saved(outcome, now);
    } else if (follower_) {
      follower_->handle_tail_saved(outcome, now);
    }
    proceed(now);
  }

  void discovery_complete(std::uint64_t round, instant now) {
    notice(now);
    starter_.handle_discovery_complete(round);
    if (leader_) leader_->handle_discovery_complete(round);
    if (copier_) copier_->handle_discovery_complete(round, now);
    if (follower_) follower_->handle_discovery_complete(round, now);
    tick(now);
  }

  void endpoints(bytes changed, instant now) {
    if (shared_.options.endpoints == changed) return;
    shared_.options.endpoints = std::move(changed);
    if (leader_) shipper_.refresh_replica_set(now);
    if (follower_) follower_->announce_endpoints(now);
    proceed(now);
  }

  void tick(instant now) {
    if (halted()) return;
    notice(now);
    starter_.handle_tick(now);
    if (copier_) copier_->handle_tick(now);
    if (follower_) follower_->handle_tick(now);
    if (leader_) leader_->handle_tick(now);
    shipper_.handle_tick(now);
    proceed(now);
  }

  void stop(instant now) {
    if (halted()) return;
    halt(refusal::asked_to_leave,
         {errc::unavailable, fmt::format("replica '{}' is shutting down", shared_.options.name)}, now);
    // Store the values that the journal has recorded and that no commit has stored yet.
    if (shared_.current_step_owner == step_owner::none && shared_.journal.flush_due() != instant_never && !copier_) {
      shared_.begin_step(step_owner::flush, shared_.journal.begin_meta(shared_.journal.meta()));
    }
    stopped_ = true;
  }

  // --- effects ---

  ready poll(instant now) {
    if (now >= next_deadline()) tick(now);
    return std::exchange(shared_.effects, {});
  }

  [[nodiscard]] instant next_deadline() const {
    if (halted()) return instant_never;
    instant out = std::min(starter_.next_deadline(), shipper_.next_deadline());
    if (copier_) out = std::min(out, copier_->next_deadline());
    if (follower_) out = std::min(out, follower_->next_deadline());
    if (leader_) out = std::min(out, leader_->next_deadline());
    if (may_be_replaced()) out = std::min(out, noticed_ + shared_.options.master_silence_timeout / 2);
    return settled() ? std::min(out, shared_.journal.flush_due()) : out;
  }

  // --- state ---

  [[nodiscard]] const shared_state& shared() const noexcept { return shared_; }

  [[nodiscard]] std::optional<replica_info> current_master() const {
    return follower_ ? follower_->current_master() : std::nullopt;
  }

  [[nodiscard]] std::optional<peer_id> master_peer() const {
    return follower_ ? follower_->master_peer() : std::nullopt;
  }

  [[nodiscard]] const log_shipper& slaves() const noexcept { return shipper_; }

  [[nodiscard]] bool has_queued_proposals() const noexcept { return leader_ && leader_->has_queued_proposals(); }

  [[nodiscard]] replication::status status() const {
    replication::status out;
    out.role = shared_.options.role;
    out.phase = shared_.phase;
    out.history = shared_.position();
    out.log_first = shared_.journal.log().first();
    out.log_entries = shared_.journal.log().size();
    out.log_bytes = shared_.journal.log().held_bytes();
    out.waiting_proposals = leader_ ? leader_->unanswered_count() : 0;
    out.slaves = shipper_.slaves();
    if (auto master = current_master()) {
      out.master_name = std::move(master->name);
    } else if (shared_.is_master_now()) {
      out.master_name = shared_.options.name;
    }
    out.trouble = trouble();
    return out;
  }

  [[nodiscard]] const std::string& trouble() const noexcept {
    return shared_.trouble.empty() ? shared_.storage_trouble : shared_.trouble;
  }

 private:
  /// Called before each input. A master that knows other replicas gets a tick at least twice per
  /// `master_silence_timeout`. So if it gets no input for that whole timeout, its process was paused or had no
  /// processor time, and another master may have taken over.
  void notice(instant now) {
    const bool was_paused = now - noticed_ > shared_.options.master_silence_timeout;
    if (was_paused && may_be_replaced()) leader_->verify_still_master(now);
    noticed_ = now;
  }

  [[nodiscard]] bool may_be_replaced() const noexcept {
    return leader_ && !shared_.journal.meta().known_replicas.empty();
  }

  [[nodiscard]] bool halted() const noexcept {
    return stopped_ || shared_.phase == phase::start_refused || shared_.phase == phase::failed;
  }
  /// The start is complete, and the leader or the follower exists.
  [[nodiscard]] bool settled() const noexcept { return leader_.has_value() || follower_.has_value(); }

  /// Why this replica accepts no proposals; nothing on a serving master.
  [[nodiscard]] std::optional<error> why_no_changes() const {
    if (stopped_) return error{errc::unavailable, fmt::format("replica '{}' is shutting down", shared_.options.name)};
    if (shared_.is_master_now()) return std::nullopt;
    if (shared_.phase == phase::failed) return error{errc::io_error, shared_.trouble};
    if (shared_.options.role == role::slave) {
      // The message begins with the same words as icegridregistry's, because users search for them.
      const auto master = current_master();
      const std::string last = follower_ ? follower_->last_master() : std::string{};
      return error{
          errc::not_master,
          fmt::format("this operation is not allowed on a slave or read-only master registry: '{}' is a slave, and {}",
                      shared_.options.name,
                      master         ? fmt::format("its master is '{}'", master->name)
                      : last.empty() ? std::string{"it has not reached a master since it started"}
                                     : fmt::format("its last master, '{}', does not answer now", last))};
    }
    if (shared_.phase == phase::stepped_down) return error{errc::not_master, shared_.trouble};
    return error{errc::unavailable, fmt::format("master '{}' is starting: try again later", shared_.options.name)};
  }

  void take(peer_id from, const describe& received, instant now) {
    shared_.send(from, description{.round = received.round, .from = shared_.describe_self()});
    observe(received.from, now);
  }

  void take(peer_id from, const description& received, instant now) {
    starter_.handle_description(from, received, now);
    if (copier_) copier_->handle_description(from, received, now);
    if (follower_) follower_->handle_description(from, received, now);
    observe(received.from, now);
  }

  void take(peer_id from, const open& received, instant now) {
    observe(received.from, now);
    shipper_.handle_open(from, received, now);
    advance(now);
  }

  void take(peer_id from, const refused& received, instant now) {
    observe(received.from, now);
    if (follower* receiving = receiver()) receiving->handle_refused(from, received, now);
  }

  void take(peer_id from, const opened& received, instant now) {
    if (follower* receiving = receiver()) receiving->handle_opened(from, received, now);
  }

  void take(peer_id from, append received, instant now) {
    if (follower* receiving = receiver()) receiving->handle_append(from, std::move(received), now);
  }

  void take(peer_id from, snapshot_chunk received, instant now) {
    if (follower* receiving = receiver()) receiving->handle_snapshot_chunk(from, std::move(received), now);
  }

  void take(peer_id from, const appended& received, instant now) {
    shipper_.handle_appended(from, received, now);
    advance(now);
  }

  void take(peer_id from, const snapshot_received& received, instant now) {
    shipper_.handle_snapshot_received(from, received, now);
    advance(now);
  }

  void take(peer_id from, const closed& received, instant now) {
    if (follower* receiving = receiver(); !shipper_.handle_closed(from, received, now) && receiving != nullptr) {
      receiving->handle_closed(from, received, now);
    }
    advance(now);
  }

  [[nodiscard]] follower* receiver() noexcept { return copier_ ? &*copier_ : (follower_ ? &*follower_ : nullptr); }

  void advance(instant now) {
    if (leader_) leader_->advance(now);
  }

  void observe(const self_description& other, instant now) {
    if (other.incarnation == shared_.incarnation) return;
    if (leader_) leader_->observe(other, now);
    if (follower_) follower_->observe(other, now);
  }

  /// Begins all work that the last input has made possible: the next phase, and the next write to the store.
  void proceed(instant now) {
    if (halted()) return;
    if (copier_ && copier_->copy_outcome() && shared_.current_step_owner == step_owner::none) {
      const result<void> outcome = *copier_->copy_outcome();
      copier_.reset();
      if (!outcome) {
        starter_.refuse(outcome.error().message);
        return;
      }
      starter_.start(now);
    }
    starter_.begin_steps();
    if (starter_.done() && !settled()) {
      if (shared_.options.role == role::master) {
        leader_.emplace(shared_, shipper_);
        leader_->start(now);
      } else {
        follower_.emplace(shared_);
        follower_->start(now);
      }
    }
    if (copier_) copier_->begin_steps(now);
    if (follower_) follower_->begin_steps(now);
    if (leader_) advance(now);
    if (settled() && shared_.current_step_owner == step_owner::none && now >= shared_.journal.flush_due()) {
      shared_.begin_step(step_owner::flush, shared_.journal.begin_meta(shared_.journal.meta()));
    }
  }

  void halt(refusal reason, const error& cause, instant now) {
    if (leader_) {
      leader_->stop(shared_.phase, reason, cause, now);
    } else {
      shipper_.close_all(reason, cause.message);
    }
    if (follower* receiving = receiver()) receiving->stop();
  }

  void storage_failed(const error& cause, instant now) {
    shared_.trouble = fmt::format("the storage of '{}' failed and its state is unknown, so the process ends: {}",
                                  shared_.options.name, cause.message);
    halt(refusal::storage, {errc::unavailable, shared_.trouble}, now);
    shared_.phase = phase::failed;
    shared_.report(event_kind::storage_failed, shared_.options.name, shared_.trouble);
  }

  shared_state shared_;
  log_shipper shipper_;
  starter starter_;
  std::optional<follower> copier_;
  std::optional<leader> leader_;
  std::optional<follower> follower_;
  instant noticed_{};  ///< the time of the last input
  bool stopped_{false};

 public:
  void begin_batch(instant now) {
    if (leader_ && !halted()) leader_->begin_batch(now);
  }
};

result<std::unique_ptr<replica>> replica::make(options options, stored_state from, state_machine& machine, prng& random,
                                               instant now) {
  if (auto valid = check(options); !valid) return fail(valid.error());
  durable_meta meta;
  if (from.meta) {
    auto read = decode_meta(*from.meta);
    if (!read) return fail(read.error());
    meta = *std::move(read);
  }
  auto log = change_log::from_entries(std::move(from.log), meta.history.last);
  if (!log) return fail(log.error());
  auto inner = std::make_unique<state>(std::move(options), std::move(meta), *std::move(log), machine, random);
  inner->start(now);
  return std::unique_ptr<replica>{new replica{std::move(inner)}};
}

replica::replica(std::unique_ptr<state> inner) noexcept : state_{std::move(inner)} {}
replica::~replica() = default;

void replica::handle_proposal(ticket id, bytes change, instant now) { state_->propose(id, std::move(change), now); }
void replica::handle_barrier(ticket id, instant now) { state_->barrier(id, now); }
void replica::handle_message(peer_id from, message received, instant now) {
  state_->message_from(from, std::move(received), now);
}
void replica::handle_peer_gone(peer_id peer, instant now) { state_->peer_gone(peer, now); }
void replica::handle_committed(const result<void>& outcome, instant now) { state_->committed(outcome, now); }
void replica::handle_tail_saved(const result<std::string>& outcome, instant now) { state_->tail_saved(outcome, now); }
void replica::handle_discovery_complete(std::uint64_t round, instant now) { state_->discovery_complete(round, now); }
void replica::handle_endpoints(bytes endpoints, instant now) { state_->endpoints(std::move(endpoints), now); }
void replica::handle_tick(instant now) { state_->tick(now); }
void replica::handle_stop(instant now) { state_->stop(now); }

ready replica::poll_ready(instant now) {
  // A batch begins only here, so that all proposals since the previous call can share one commit.
  state_->begin_batch(now);
  return state_->poll(now);
}

instant replica::next_deadline() const { return state_->next_deadline(); }
role replica::own_role() const noexcept { return state_->shared().options.role; }
phase replica::current_phase() const noexcept { return state_->shared().phase; }
const history& replica::history() const noexcept { return state_->shared().position(); }
bool replica::has_copy() const noexcept { return history().has_copy(); }
bool replica::accepts_changes() const noexcept { return current_phase() == phase::serving; }
bool replica::has_queued_proposals() const noexcept { return state_->has_queued_proposals(); }
std::optional<replica_info> replica::current_master() const { return state_->current_master(); }
const std::vector<replica_info>& replica::known_replicas() const noexcept {
  return state_->shared().journal.meta().known_replicas;
}
std::optional<peer_id> replica::master_peer() const { return state_->master_peer(); }
bool replica::is_active_slave(peer_id peer) const { return state_->slaves().is_active(peer); }
std::optional<peer_id> replica::slave_peer(std::string_view name) const { return state_->slaves().peer_of(name); }
status replica::status() const { return state_->status(); }
const std::string& replica::trouble() const noexcept { return state_->trouble(); }

}  // namespace muster::replication
