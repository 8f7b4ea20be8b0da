#include "muster/grid/replication/replica.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "muster/grid/replication/failover/succession.hpp"
#include "muster/grid/replication/master/leader.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/recovery/copy_checks.hpp"
#include "muster/grid/replication/recovery/disputes.hpp"
#include "muster/grid/replication/recovery/homecoming.hpp"
#include "muster/grid/replication/recovery/rejoin_orders.hpp"
#include "muster/grid/replication/recovery/rejoining.hpp"
#include "muster/grid/replication/shared_state.hpp"
#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/slave/referral.hpp"
#include "muster/grid/replication/startup/bootstrap.hpp"
#include "muster/grid/replication/startup/starter.hpp"

namespace muster::replication {

namespace {

result<void> check_options(const options& options) {
  if (options.name.empty()) {
    return fail(errc::invalid_argument, "a replica needs a name: IceGrid.Registry.ReplicaName is empty");
  }
  // Version 0 is reserved for handshake messages.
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

/// Routes each input to the parts of a replica. `starter_` runs first, and then either `leader_` (on a master) or
/// `follower_` (on a slave). `shipper_` sends changes and snapshots to other replicas. `succession_` changes the role.
class replica::state {
 public:
  state(options options, durable_meta meta, change_log log, state_machine& machine, prng& random)
      : shared_{std::move(options), std::move(meta), std::move(log), machine, random},
        shipper_{shared_},
        starter_{shared_} {}

  void start(instant now) {
    follower_.emplace(shared_);
    if (shared_.options.has_arbiter) arbitration_.emplace(shared_, shipper_, *follower_, leader_, now);
    if (shared_.journal.meta().lost) loss_ = loss_message(shared_.journal.meta(), shared_.options);
    if (shared_.options.initdb_from_replica) {
      shared_.transit(role_event::copy_at_start);
      copier_.emplace(shared_, *shared_.options.initdb_from_replica, now);
    } else {
      starter_.start_as(shared_.role(), now);
    }
    proceed(now);
  }

  // --- inputs ---

  void handle_proposal(ticket id, bytes change, instant now) {
    detect_pause(now);
    if (auto refusal = reason_to_refuse_changes()) {
      shared_.complete(id, fail(*std::move(refusal)));
      return;
    }
    leader_->handle_proposal(id, std::move(change));
  }

  void handle_barrier(ticket id, instant now) {
    detect_pause(now);
    if (auto refusal = reason_to_refuse_changes()) {
      shared_.complete(id, fail(*std::move(refusal)));
      return;
    }
    leader_->handle_barrier(id, now);
  }

  /// `begin` passes an operator's command to the `succession`.
  void handle_command(ticket id, instant now, const std::function<void(succession&)>& begin) {
    if (is_halted()) {
      return shared_.complete(id, fail(errc::unavailable, "replica '{}' has stopped", shared_.options.name));
    }
    detect_pause(now);
    begin(succession_);
    proceed(now);
  }

  [[nodiscard]] error busy_with(std::string_view operation) const {
    return {errc::conflict, fmt::format("replica '{}' is busy with {}; try again", shared_.options.name, operation)};
  }

  /// One operation runs at a time.
  [[nodiscard]] result<void> check_free() const {
    if (rejoining_.is_running()) return fail(busy_with("a rejoin"));
    if (bootstrap_.is_running()) return fail(busy_with("a bootstrap"));
    return succession_.check_idle();
  }

  [[nodiscard]] result<void> check_free(bool outranks_rejoin) const {
    if (arbitration_ && arbitration_->is_pausing()) return fail(busy_with("pausing or resuming failover"));
    return outranks_rejoin && rejoining_.is_running() ? result<void>{} : check_free();
  }

  void handle_promotion(ticket id, const std::string& successor, bool force, instant now) {
    handle_command(id, now, [&](succession&) {
      auto allowed = check_free(force);
      if (const auto name = orders_.any_name(); allowed && name && !force && successor != shared_.options.name) {
        allowed = fail(busy_with(fmt::format("a rejoin of '{}'", *name)));
      }
      if (allowed) allowed = succession_.check_request(successor, rejoining_.has_left_role());
      if (!allowed) return shared_.complete(id, fail(allowed.error()));
      rejoining_.cancel();
      succession_.handle_request(id, successor, force, now);
    });
  }

  void handle_pause(ticket id, bool pauses, instant now) {
    handle_command(id, now, [&](succession&) {
      const auto allowed =
          arbitration_
              ? check_free(/*outranks_rejoin=*/true)
              : fail(errc::conflict, "replica '{}' has no arbiter, so nobody takes over; see Muster.Registry.Arbiter",
                     shared_.options.name);
      allowed ? arbitration_->begin_pause(id, pauses, now) : shared_.complete(id, fail(allowed.error()));
    });
  }

  void handle_bootstrap(ticket id, bool force, instant now) {
    handle_command(id, now, [&](succession&) {
      const auto allowed = check_free();
      allowed ? bootstrap_.handle_request(id, force, now) : shared_.complete(id, fail(allowed.error()));
    });
  }

  void handle_rejoin(ticket id, const std::string& name, instant now) {
    handle_command(id, now, [&](succession&) {
      if (const auto allowed = check_free(); !allowed) return shared_.complete(id, fail(allowed.error()));
      name == shared_.options.name ? rejoining_.handle_request(id, now) : orders_.handle_request(id, name, now);
    });
  }

  void handle_arbiter_answer(const result<arbiter::record>& answer, instant now) {
    if (is_halted()) return;
    detect_pause(now);
    arbitration_->handle_answer(answer, now);
    if (arbitration_->has_won()) rejoining_.cancel();
    proceed(now);
  }

  void handle_message(peer_id from, message received, instant now) {
    if (is_halted()) return;
    detect_pause(now);
    if (const auto* sender = claimed_sender(received)) orders_.observe(from, *sender);
    std::visit([&](auto&& content) { dispatch(from, std::forward<decltype(content)>(content), now); },
               std::move(received));
    proceed(now);
  }

  void handle_peer_gone(peer_id peer, instant now) {
    detect_pause(now);
    shipper_.handle_peer_gone(peer, now);
    rejoining_.handle_peer_gone(peer);
    if (copier_) copier_->handle_peer_gone(peer, now);
    if (follower_) follower_->handle_peer_gone(peer, now);
    proceed(now);
  }

  /// Ends the current *step*, which is one commit to the store.
  void handle_committed(const result<void>& outcome, instant now) {
    MUSTER_INVARIANT(shared_.current_step_owner != step_owner::none, "each outcome belongs to a step");
    detect_pause(now);
    const step_owner owner = std::exchange(shared_.current_step_owner, step_owner::none);
    if (outcome) {
      shared_.journal.succeed();
    } else {
      shared_.journal.fail(now);
    }
    if (!outcome && (owner == step_owner::leader || owner == step_owner::follower || owner == step_owner::copy)) {
      shared_.storage_refused_at = now;
      shared_.storage_trouble =
          fmt::format("'{}' cannot store new changes: {}", shared_.options.name, outcome.error().message);
    }
    switch (owner) {
      case step_owner::none:
      case step_owner::flush: break;
      case step_owner::starter:
        if (!is_stopped_) starter_.handle_committed(outcome);
        break;
      case step_owner::succession: succession_.handle_committed(outcome, now); break;
      case step_owner::leader: leader_->handle_committed(outcome, now); break;
      case step_owner::follower: follower_->handle_committed(outcome, now); break;
      case step_owner::copy: copier_->handle_committed(outcome, now); break;
    }
    if (!outcome && outcome.error().code == errc::io_error) storage_failed(outcome.error(), now);
    proceed(now);
  }

  void set_digest(std::optional<std::uint64_t> digest) noexcept { shared_.digest = digest; }

  void handle_tail_saved(const result<std::string>& outcome, instant now) {
    if (rejoining_.is_saving()) {
      rejoining_.handle_saved(outcome, now);
    } else if (copier_) {
      copier_->handle_tail_saved(outcome, now);
    } else if (follower_) {
      follower_->handle_tail_saved(outcome, now);
    }
    proceed(now);
  }

  void handle_discovery_complete(std::uint64_t round, instant now) {
    detect_pause(now);
    starter_.handle_discovery_complete(round);
    bootstrap_.handle_discovery_complete(round);
    if (leader_) leader_->handle_discovery_complete(round);
    if (copier_) copier_->handle_discovery_complete(round);
    if (follower_) follower_->handle_discovery_complete(round, now);
    tick(now);
  }

  void handle_locators(std::vector<std::string> addresses, std::uint64_t round) {
    shared_.contacts.handle_locators(std::move(addresses), round);
  }

  void handle_contact(const contact& latest, std::uint64_t round) {
    shared_.contacts.handle_contact(latest, round);
    if (latest.known_as != contact::kind::locator || latest.outcome != reach::answered) return;
    bootstrap_.handle_locator_answer(latest.peer, round, last_input_time_);
    if (arbitration_) arbitration_->handle_locator_answer(latest.peer, last_input_time_);
  }

  void forget_replica(const replica_info& known, instant now) { shared_.journal.forget_replica(known, now); }

  void handle_endpoints(bytes new_endpoints, instant now) {
    if (shared_.options.endpoints == new_endpoints) return;
    shared_.options.endpoints = std::move(new_endpoints);
    if (leader_) shipper_.refresh_replica_set(now);
    if (follower_) follower_->announce_endpoints(now);
    proceed(now);
  }

  void handle_listening(instant now) {
    if (!is_halted() && is_replaceable_master() && !arbitration_) leader_->verify_still_master(now);
  }

  void handle_later_term(std::string text, instant now) {
    shared_.later_term = std::move(text);
    if (leader_ && !shared_.later_term.empty()) leader_->search_soon(now);
  }

  void tick(instant now) {
    if (is_halted()) return;
    detect_pause(now);
    if (now >= shared_.storage_trouble_end()) shared_.storage_trouble.clear();
    starter_.handle_tick(now);
    if (follower_) follower_->handle_tick(now);
    if (leader_) leader_->handle_tick(now);
    shipper_.handle_tick(now);
    proceed(now);
  }

  void stop(instant now) {
    if (is_halted()) return;
    halt(refusal::session_unwanted,
         {errc::unavailable, fmt::format("replica '{}' is shutting down", shared_.options.name)}, now);
    // Store the metadata that is only in memory so far, such as `history::acknowledged`.
    if (shared_.current_step_owner == step_owner::none && shared_.journal.flush_due() != instant_never &&
        shared_.phase() != phase::copying) {
      shared_.begin_step(step_owner::flush, shared_.journal.begin_meta(shared_.journal.meta()));
    }
    is_stopped_ = true;
  }

  // --- effects ---

  ready poll(instant now) {
    if (now >= next_deadline()) tick(now);
    return std::exchange(shared_.effects, {});
  }

  [[nodiscard]] instant next_deadline() const {
    if (is_halted()) return instant_never;
    instant out = std::min({starter_.next_deadline(), shipper_.next_deadline(), succession_.next_deadline(),
                            rejoining_.next_deadline(), orders_.next_deadline(), bootstrap_.next_deadline(),
                            shared_.storage_trouble_end()});
    if (copier_) out = std::min(out, copier_->next_deadline());
    if (follower_) out = std::min(out, follower_->next_deadline());
    if (leader_) out = std::min(out, leader_->next_deadline());
    if (arbitration_) out = std::min(out, arbitration_->next_deadline());
    if (is_replaceable_master()) out = std::min(out, last_input_time_ + shared_.options.master_silence_timeout / 2);
    return may_flush() && shared_.current_step_owner == step_owner::none ? std::min(out, shared_.journal.flush_due())
                                                                         : out;
  }

  // --- state ---

  [[nodiscard]] const shared_state& shared() const noexcept { return shared_; }

  [[nodiscard]] std::optional<replica_info> current_master() const {
    return follower_ ? follower_->current_master() : std::nullopt;
  }

  [[nodiscard]] const std::optional<follower>& as_slave() const noexcept { return follower_; }
  [[nodiscard]] const referral& for_clients() const noexcept { return referral_; }
  [[nodiscard]] const disputes& open_disputes() const noexcept { return disputes_; }
  [[nodiscard]] const log_shipper& shipper() const noexcept { return shipper_; }

  [[nodiscard]] const std::optional<arbitration>& dealings() const noexcept { return arbitration_; }

  [[nodiscard]] bool has_queued_proposals() const noexcept { return leader_ && leader_->has_queued_proposals(); }

  [[nodiscard]] replication::status status() const {
    replication::status out;
    out.role = shared_.role();
    out.phase = shared_.phase();
    out.history = shared_.history();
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
    out.unasked = shared_.unasked;
    if (arbitration_ && !arbitration_->is_arbiter_away()) out.record = arbitration_->record();
    if (out.record) out.in_sync = out.record->names();
    std::erase_if(out.in_sync, [&](const std::string& name) {
      if (name != shared_.options.name) return shipper_.has_refused(name) && !shipper_.peer_of(name);
      return shared_.phase() == phase::refused || !out.record->vouches_for(shared_.describe_self());
    });
    return out;
  }

  [[nodiscard]] const std::string& trouble() const noexcept {
    if (shared_.journal.meta().lost && shared_.trouble.empty()) return loss_;
    for (const auto* text :
         {&shared_.trouble, &shared_.doubt, &shared_.storage_trouble, &shared_.later_term, &shared_.bootstrap_advice}) {
      if (!text->empty()) return *text;
    }
    return shared_.arbiter_trouble;
  }

 private:
  /// A master that knows other replicas asks for a tick at least twice per `master_silence_timeout` (see
  /// `next_deadline`). So if that whole timeout passes without any input, this thread was paused, blocked or starved.
  /// Another master may have taken over meanwhile.
  void detect_pause(instant now) {
    const bool was_paused = now - last_input_time_ > shared_.options.master_silence_timeout;
    if (was_paused && is_replaceable_master()) leader_->verify_still_master(now);
    last_input_time_ = now;
  }

  /// This master knows other replicas, one of which could be promoted.
  [[nodiscard]] bool is_replaceable_master() const noexcept {
    return shared_.is_master_now() && !shared_.journal.meta().known_replicas.empty();
  }

  [[nodiscard]] bool is_halted() const noexcept {
    return is_stopped_ || shared_.phase() == phase::start_refused || shared_.phase() == phase::failed;
  }

  /// Why this replica accepts no proposals; nothing on a serving master.
  [[nodiscard]] std::optional<error> reason_to_refuse_changes() const {
    if (is_stopped_) {
      return error{errc::unavailable, fmt::format("replica '{}' is shutting down", shared_.options.name)};
    }
    if (shared_.is_master_now()) return succession_.reason_to_refuse_changes();
    if (shared_.phase() == phase::failed) return error{errc::io_error, shared_.trouble};
    if (shared_.role() == role::slave) {
      // The error begins with the same words as in IceGrid's own registry, because users search for those words.
      const auto master = current_master();
      const std::string last_master = follower_ ? follower_->last_master() : std::string{};
      return error{
          errc::not_master,
          fmt::format("this operation is not allowed on a slave or read-only master registry: '{}' is a slave, and {}",
                      shared_.options.name,
                      master                ? fmt::format("its master is '{}'", master->name)
                      : last_master.empty() ? std::string{"it has not reached a master since it started"}
                                            : fmt::format("its last master, '{}', does not answer now", last_master))};
    }
    if (shared_.phase() == phase::stepped_down) return error{errc::not_master, shared_.trouble};
    return error{errc::unavailable, fmt::format("master '{}' is starting: try again later", shared_.options.name)};
  }

  void dispatch(peer_id from, const describe& received, instant now) {
    shared_.send(from, description{.round = received.round, .from = shared_.describe_self()});
    observe(received.from, now);
    if (check_free()) homecoming_.handle_describe(from, received, now);
  }

  void dispatch(peer_id from, const description& received, instant now) {
    starter_.handle_description(from, received, now);
    bootstrap_.handle_description(from, received, now);
    rejoining_.handle_description(from, received.from);
    if (leader_) leader_->handle_description(from, received, now);
    if (copier_) copier_->handle_description(from, received, now);
    if (follower_) follower_->handle_description(from, received, now);
    observe(received.from, now);
    if (check_free()) homecoming_.handle_description(from, received.from, now);
  }

  void dispatch(peer_id from, const open& received, instant now) {
    observe(received.from, now);
    shipper_.handle_open(from, received, now);
  }

  void dispatch(peer_id from, const refused& received, instant now) {
    observe(received.from, now);
    if (copier_) return copier_->handle_refused(from, received, now);
    if (follower_) follower_->handle_refused(from, received, now);
  }

  void dispatch(peer_id from, const opened& received, instant now) {
    if (copier_) return copier_->handle_opened(from, received, now);
    if (follower_) follower_->handle_opened(from, received, now);
  }

  void dispatch(peer_id from, append received, instant now) {
    if (follower_) follower_->handle_append(from, std::move(received), now);
  }

  void dispatch(peer_id from, snapshot_chunk received, instant now) {
    if (copier_) return copier_->handle_snapshot_chunk(from, std::move(received), now);
    if (follower_) follower_->handle_snapshot_chunk(from, std::move(received), now);
  }

  void dispatch(peer_id from, const appended& received, instant now) { shipper_.handle_appended(from, received, now); }

  void dispatch(peer_id from, const snapshot_received& received, instant now) {
    shipper_.handle_snapshot_received(from, received, now);
  }

  void dispatch(peer_id from, const closed& received, instant now) {
    if (copier_) copier_->handle_closed(from, received, now);
    if (!shipper_.handle_closed(from, received, now) && follower_ && follower_->master_peer()) {
      follower_->handle_closed(from, received, now);
      if (!follower_->master_peer() && received.reason == refusal::handed_over) {
        rejoining_.cancel();
        succession_.handle_appointment(now);
      }
    }
  }

  void dispatch(peer_id from, const rejoin& received, instant now) {
    if (received.reached == rejoin::step::order) return rejoining_.handle_order(from, received, check_free(), now);
    if (received.reached == rejoin::step::done) disputes_.observe(received.from, now);
    orders_.handle_answer(received, now);
  }

  void advance_leader(instant now) {
    if (leader_) leader_->advance(now);
  }

  /// Lets the leader or follower react to what a replica says about itself, e.g. that it is master in a higher term.
  void observe(const self_description& other, instant now) {
    if (other.incarnation == shared_.incarnation) return;  // the message came from this process itself
    if (arbitration_ && !is_stray_copy(other, shared_.describe_self())) arbitration_->observe(other, now);
    bootstrap_.observe(other, now);
    if (leader_) leader_->observe(other, now);
    if (follower_) follower_->observe(other, now);
    disputes_.observe(other, now);
    referral_.observe(other, now);
  }

  /// Enters the next phase if the current one is finished, and begins the next commit if one is due.
  void proceed(instant now) {
    if (!is_halted()) {
      if (arbitration_) arbitration_->proceed_with_pause(now);
      succession_.expire(now);
    }
    for (std::optional<phase> before; !is_halted() && std::exchange(before, shared_.phase()) != shared_.phase();) {
      advance_parts(now);
    }
    if (is_halted()) return interrupt_commands();
    referral_.proceed(now);
    bootstrap_.update_advice(now);
    if (may_flush() && shared_.current_step_owner == step_owner::none && now >= shared_.journal.flush_due()) {
      shared_.begin_step(step_owner::flush, shared_.journal.begin_meta(shared_.journal.meta()));
    }
  }

  [[nodiscard]] bool may_flush() const { return leader_ || !follower_->is_retired(); }

  void advance_parts(instant now) {
    if (orders_.proceed(now)) leader_->search_soon(now);
    if (copier_ && (rejoining_.is_running() || !rejoining_.owns_copy())) copier_->proceed(now);
    rejoining_.proceed(arbitration_ && arbitration_->is_claiming(), arbitration_ ? &arbitration_->watch() : nullptr,
                       now);
    if (arbitration_ && shared_.phase() == phase::copying) arbitration_->forget_history();
    const bool has_copy_ended = copier_ && copier_->outcome() && shared_.current_step_owner == step_owner::none;
    if (has_copy_ended && homecoming_.is_copying()) {
      homecoming_.finish(now);
    } else if (has_copy_ended) {
      const result<void> outcome = *copier_->outcome();
      copier_.reset();
      if (!outcome) return starter_.refuse(outcome.error().message);
      starter_.start_as(shared_.role(), now);
    }
    advance_leader(now);
    succession_.proceed(rejoining_.is_running(), now);
    bootstrap_.proceed(now);
    starter_.begin_steps();
    if (starter_.take_done()) {
      if (shared_.role() == role::master) {
        leader_.emplace(shared_, shipper_);
        leader_->start(now);
        starter_.depose_predecessors();
        if (shared_.is_master_now()) rejoining_.cancel();
      } else {
        follower_->restart(now);
        if (arbitration_) arbitration_->begin_following(now);
        if (rejoining_.is_running()) return advance_parts(now);
      }
      succession_.proceed(rejoining_.is_running(), now);
    }
    if (arbitration_) {
      arbitration_->proceed(now);
      advance_leader(now);
    }
    follower_->begin_steps(now);
  }

  void interrupt_commands() {
    succession_.interrupt();
    bootstrap_.interrupt();
    rejoining_.interrupt();
    if (!arbitration_) return;
    arbitration_->finish_pause(
        fail(errc::outcome_unknown, "replica '{}' has stopped or changed its role meanwhile", shared_.options.name));
  }

  void halt(refusal reason, const error& cause, instant now) {
    interrupt_commands();
    if (leader_) {
      leader_->stop(reason, cause);
      orders_.interrupt();
    } else {
      shipper_.close_all(reason, cause.message);
    }
    if (copier_) return copier_->stop();
    if (follower_) follower_->stop();
  }

  void storage_failed(const error& cause, instant now) {
    shared_.trouble = fmt::format("the storage of '{}' failed and its state is unknown, so the process ends: {}",
                                  shared_.options.name, cause.message);
    halt(refusal::storage, {errc::unavailable, shared_.trouble}, now);
    shared_.transit(role_event::fail_storage);
    shared_.report(event_kind::storage_failed, shared_.options.name, shared_.trouble);
  }

  shared_state shared_;
  log_shipper shipper_;
  starter starter_;
  std::optional<database_copy> copier_;  ///< exists only while this replica copies a database
  std::optional<leader> leader_;
  std::optional<follower> follower_;  ///< a promotion only stops it, because its numbers of attempts must keep rising
  std::optional<arbitration> arbitration_;
  succession succession_{{shared_, shipper_, starter_, leader_, follower_, arbitration_}};
  bootstrap bootstrap_{shared_, starter_, follower_};
  homecoming homecoming_{{shared_, shipper_, starter_, leader_, follower_, copier_}};
  rejoining rejoining_{{shared_, shipper_, starter_, leader_, follower_, copier_}};
  rejoin_orders orders_{shared_};
  disputes disputes_{shared_};
  referral referral_{shared_};
  std::string loss_;  ///< the trouble while `durable_meta::lost` is set
  instant last_input_time_{};
  bool is_stopped_{false};

 public:
  void begin_batch(instant now) {
    if (leader_ && !is_halted()) leader_->begin_batch(now);
  }
};

result<std::unique_ptr<replica>> replica::make(options options, stored_state stored, state_machine& machine,
                                               prng& random, instant now) {
  if (auto valid = check_options(options); !valid) return fail(valid.error());
  durable_meta meta;
  if (stored.meta) {
    auto decoded = decode_meta(*stored.meta);
    if (!decoded) return fail(decoded.error());
    meta = *std::move(decoded);
  }
  auto log = change_log::from_entries(std::move(stored.log), meta.history.last);
  if (!log) return fail(log.error());
  auto inner = std::make_unique<state>(std::move(options), std::move(meta), *std::move(log), machine, random);
  inner->set_digest(stored.digest);
  inner->start(now);
  return std::unique_ptr<replica>{new replica{std::move(inner)}};
}

replica::replica(std::unique_ptr<state> inner) noexcept : state_{std::move(inner)} {}
replica::~replica() = default;

void replica::handle_proposal(ticket id, bytes change, instant now) {
  state_->handle_proposal(id, std::move(change), now);
}
void replica::handle_barrier(ticket id, instant now) { state_->handle_barrier(id, now); }
void replica::handle_promotion(ticket id, const std::string& successor, bool force, instant now) {
  state_->handle_promotion(id, successor, force, now);
}

void replica::handle_takeover_pause(ticket id, bool pauses, instant now) { state_->handle_pause(id, pauses, now); }

void replica::handle_bootstrap(ticket id, bool force, instant now) { state_->handle_bootstrap(id, force, now); }
void replica::handle_rejoin(ticket id, const std::string& name, instant now) { state_->handle_rejoin(id, name, now); }
void replica::handle_arbiter_answer(const result<arbiter::record>& answer, instant now) {
  state_->handle_arbiter_answer(answer, now);
}

void replica::handle_message(peer_id from, message received, instant now) {
  state_->handle_message(from, std::move(received), now);
}
void replica::handle_peer_gone(peer_id peer, instant now) { state_->handle_peer_gone(peer, now); }
void replica::handle_committed(const result<void>& outcome, instant now) { state_->handle_committed(outcome, now); }
void replica::set_digest(std::optional<std::uint64_t> digest) noexcept { state_->set_digest(digest); }
void replica::handle_tail_saved(const result<std::string>& outcome, instant now) {
  state_->handle_tail_saved(outcome, now);
}
void replica::handle_discovery_complete(std::uint64_t round, instant now) {
  state_->handle_discovery_complete(round, now);
}
void replica::handle_locators(std::vector<std::string> addresses, std::uint64_t round) {
  state_->handle_locators(std::move(addresses), round);
}
void replica::handle_contact(const contact& outcome, std::uint64_t round) { state_->handle_contact(outcome, round); }
void replica::forget_replica(const replica_info& known, instant now) { state_->forget_replica(known, now); }
void replica::handle_endpoints(bytes endpoints, instant now) { state_->handle_endpoints(std::move(endpoints), now); }
void replica::handle_listening(instant now) { state_->handle_listening(now); }
void replica::handle_later_term(std::string trouble, instant now) {
  state_->handle_later_term(std::move(trouble), now);
}
void replica::handle_tick(instant now) { state_->tick(now); }
void replica::handle_stop(instant now) { state_->stop(now); }

ready replica::poll_ready(instant now) {
  // A batch begins only here, so that all proposals since the previous call can share one commit.
  state_->begin_batch(now);
  return state_->poll(now);
}

instant replica::next_deadline() const { return state_->next_deadline(); }
role replica::own_role() const noexcept { return state_->shared().role(); }
phase replica::current_phase() const noexcept { return state_->shared().phase(); }
const history& replica::history() const noexcept { return state_->shared().history(); }
const durable_meta& replica::meta() const noexcept { return state_->shared().journal.meta(); }

bool replica::has_database() const noexcept { return history().has_database(); }
bool replica::is_catching_up_after_start() const noexcept {
  return state_->as_slave() && state_->as_slave()->is_catching_up_after_start();
}
bool replica::accepts_changes() const noexcept {
  return current_phase() == phase::serving && state_->shared().doubt.empty();
}
bool replica::can_acknowledge(instant now) const {
  // Only another change shows that there is room again, so callers must be let through now and then.
  constexpr duration refusal_memory = std::chrono::seconds{10};
  const auto& shared = state_->shared();
  return accepts_changes() && state_->shipper().active_count() >= shared.options.active_slaves_min &&
         (shared.storage_trouble.empty() || shared.storage_refused_at < now - refusal_memory);
}
bool replica::is_outdated() const noexcept {
  return current_phase() == phase::stepped_down || better_replica() || !state_->shared().later_term.empty();
}
const std::optional<self_description>& replica::better_replica() const noexcept {
  return state_->for_clients().target();
}
bool replica::is_cut_off() const noexcept {
  return current_phase() != phase::failed && state_->dealings() && state_->dealings()->is_cut_off();
}
bool replica::awaits_founding() const noexcept {
  return state_->dealings() ? state_->dealings()->awaits_founding() : !state_->shared().bootstrap_advice.empty();
}
instant replica::last_contact() const noexcept {
  return state_->as_slave() ? state_->as_slave()->last_contact() : instant::min();
}
bool replica::has_queued_proposals() const noexcept { return state_->has_queued_proposals(); }
std::optional<replica_info> replica::current_master() const { return state_->current_master(); }
const std::vector<replica_info>& replica::known_replicas() const noexcept {
  return state_->shared().journal.meta().known_replicas;
}
std::optional<peer_id> replica::master_peer() const {
  return state_->as_slave() ? state_->as_slave()->master_peer() : std::nullopt;
}
bool replica::is_active_slave(peer_id peer) const { return state_->shipper().is_active(peer); }
std::optional<peer_id> replica::slave_peer(std::string_view name) const { return state_->shipper().peer_of(name); }
std::map<std::string, std::string> replica::recent_refusals(instant now) const {
  return state_->shipper().recent_refusals(now);
}
std::map<std::string, std::string> replica::open_disputes(instant now) const {
  return state_->open_disputes().current(now);
}
bool replica::is_just_restored() const {
  const term current = history().terms.current();
  return state_->shared().has_started_restored ||
         (current.is_begun_by_copy() && history().terms.term_of(history().last) != current);
}
bool replica::has_storage_trouble() const noexcept { return !state_->shared().storage_trouble.empty(); }
status replica::status() const { return state_->status(); }
const std::string& replica::trouble() const noexcept { return state_->trouble(); }

}  // namespace muster::replication
