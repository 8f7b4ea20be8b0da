#include "muster/grid/replication/replica.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "muster/base/overloaded.hpp"
#include "muster/grid/replication/checks/copy_checks.hpp"
#include "muster/grid/replication/recovery/divergence_reports.hpp"
#include "muster/grid/replication/recovery/redirect_target.hpp"
#include "muster/grid/replication/recovery/resync.hpp"
#include "muster/grid/replication/states/commands.hpp"

namespace muster::grid::replication {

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
                "a limit of the replication protocol is 0; set `batch_changes_max`, `message_bytes_max`, "
                "`snapshot_window_chunks` and `sessions_max` to 1 or more");
  }
  if (options.initdb_from_replica && options.initdb_from_replica->empty()) {
    return fail(errc::invalid_argument, "--initdb-from-replica needs the name of a replica");
  }
  return {};
}

}  // namespace

/// The parts of a replica, and the steps that several of its inputs share.
class replica::state {
 public:
  state(options options, durable_meta meta, change_log log, state_machine& replicated, prng& random)
      : shared{std::move(options), std::move(meta), std::move(log), replicated, random} {}

  /// Advances the commands and the current state until nothing is left to do. Runs after each input.
  void advance(instant now) {
    // Advance the command that pauses failover first. Only one call to the arbiter runs at a time, so with a slow
    // arbiter the state's regular calls would starve that command.
    pause.advance(now);
    shared.operation.expire(now);
    machine.settle(now);
    do {
      if (machine.is_halted()) return interrupt_commands();
      // Advance a rejoin before the current state. A rejoin begins its copy only while no write is in progress, and the
      // state may begin another write.
      if (const auto source = rejoins.advance(machine.is_idle(), now)) {
        begin_copy(to::copying::purpose::rejoin, *source, "rejoins the grid", now);
      }
      machine.active().advance(now);
    } while (machine.settle(now));
    redirect.advance(now);
    update_bootstrap_wait(now);
    if (now >= flush_due()) flush();
  }

  /// Detects whether the process was suspended before this input. Returns false if the replica has halted, and so
  /// ignores the input.
  ///
  /// A master that knows other replicas asks for a tick at least twice per `master_silence_timeout`. So if that whole
  /// timeout passes without any input, this thread was paused, blocked or starved. Another master may have taken over
  /// meanwhile.
  bool begin_input(instant now) {
    const bool was_paused = now - std::exchange(last_input_time, now) > shared.options.master_silence_timeout;
    if (was_paused && is_replaceable_master()) {
      own_leader()->verify_still_master(now);
      backlog_ends_at = now + shared.options.search_timeout;
    }
    return !machine.is_halted();
  }

  /// Rejects a command to pause or resume failover that may have waited in a socket while this master was suspended.
  /// The operator may since have sent the opposite command to the next master. Any replica may write the pause flag, so
  /// the old command would undo the new one.
  [[nodiscard]] result<void> check_not_from_backlog(instant now) const {
    if (now >= backlog_ends_at || !shared.options.has_arbiter) return {};
    return fail(errc::unavailable,
                "replica '{}' was suspended, and has rejected this command because it may be outdated; run it again if "
                "it is still needed",
                shared.options.name);
  }

  [[nodiscard]] result<void> begin_command(ticket id, const operator_command& command, instant now) {
    return std::visit(
        overloaded{
            [&](const operator_commands::promote& asked) { return commands.promote(id, asked.successor, asked.force); },
            [&](const operator_commands::bootstrap& asked) { return commands.bootstrap(id, asked.force, now); },
            [&](const operator_commands::rejoin& asked) { return commands.rejoin(id, asked.name, now); },
            [&](const operator_commands::pause_failover& asked) {
              return check_not_from_backlog(now).and_then([&] { return commands.pause(id, asked.pauses, now); });
            }},
        command);
  }

  void handle_contact(const contact& outcome, std::uint64_t round) {
    shared.contacts.handle_contact(outcome, round);
    if (outcome.known_as != contact::kind::locator || outcome.outcome != reach::answered) return;
    const auto* const candidate = machine.in<bootstrapping>();
    if (candidate != nullptr && !candidate->counts_round(round)) return;
    shared.emptiness.handle_locator_answer(outcome.peer, last_input_time);
  }

  /// Returns the leader if it accepts changes. Otherwise completes the ticket `id` with an error, and returns null.
  leader* admit_change(ticket id, instant now) {
    begin_input(now);
    auto* const master = machine.in<leading>();
    auto refusal = master != nullptr ? master->reason_to_refuse_changes() : why_not_master();
    if (!refusal) return own_leader();
    shared.complete(id, fail(*std::move(refusal)));
    return nullptr;
  }

  // These overloads do the message handling that is the same in every state.
  void dispatch(peer_id from, const describe& received, instant now) {
    const bool is_empty_slave = !shared.history().has_database() && shared.role() == role::slave;
    if (!is_empty_slave || shared.emptiness.grant_answer(received.from, now)) {
      shared.send(from, description{.round = received.round, .from = shared.describe_self()});
    }
    // Do not follow a master that has called this address in search of another replica.
    if (is_empty_slave && is_serving_master(received.from) && is_call_for_other_replica(shared, received)) {
      return shared.emptiness.observe(received.from, now);
    }
    observe(received.from, now);
    if (is_call_of_former_grid(shared, received)) resync({from, received.from}, now);
  }
  void dispatch(peer_id from, const description& received, instant now) {
    rejoins.handle_description(from, received.from);
    observe(received.from, now);
    if (can_restore_from(shared, received.from) && !current_master()) resync({from, received.from}, now);
  }
  void dispatch(peer_id from, const open& received, instant now) {
    observe(received.from, now);  // comes first, so that a master deposed by this message grants no session
    shipper.handle_open(from, received, now);
  }
  void dispatch(peer_id from, const appended& received, instant now) { shipper.handle_appended(from, received, now); }
  void dispatch(peer_id from, const snapshot_received& received, instant now) {
    shipper.handle_snapshot_received(from, received, now);
  }
  void dispatch(peer_id from, const closed& received, instant now) { shipper.handle_closed(from, received, now); }
  void dispatch(peer_id from, const rejoin& received, instant now) {
    if (received.reached == rejoin::step::order) return rejoins.handle_order(from, received, current_master(), now);
    if (received.reached == rejoin::step::done) divergences.observe(received.from, now);
    if (auto* master = machine.in<leading>()) master->orders().handle_answer(received, now);
  }
  void dispatch(peer_id /*from*/, const auto& /*only_for_the_state*/, instant /*now*/) {}

  /// Passes another replica's description of itself to each component that tracks other replicas.
  void observe(const self_description& other, instant now) {
    if (other.incarnation == shared.incarnation) return;  // the message came from this process itself
    if (shared.options.has_arbiter && !is_stray_copy(other, shared.describe_self())) arbiter.observe(other);
    if (!shared.history().has_database()) shared.emptiness.observe(other, now);
    machine.active().observe(other, now);
    divergences.observe(other, now);
    redirect.observe(other, now);
  }

  void interrupt_commands() {
    shared.operation.finish(fail(shared.operation.interruption()));
    pause.finish(fail(shared.operation.interruption()));
  }

  /// Stores the metadata that is only in memory so far, such as `history::acknowledged`.
  void flush() { shared.begin_write(write_purpose::flush, shared.journal.begin_meta(shared.journal.meta())); }

  /// When to store the metadata that has changed only in memory. Only a leading, following or deposed replica does so.
  /// The other states write their own metadata, and need the store to be free for that.
  [[nodiscard]] instant flush_due() {
    const bool may_flush = own_leader() != nullptr || own_follower() != nullptr || machine.in<deposed>() != nullptr;
    return may_flush ? shared.journal.flush_due() : instant_never;
  }

  /// When the report of a full disk expires. Without an expiry, the report would stay until the next successful change,
  /// which may never come.
  [[nodiscard]] instant storage_refusal_end() const noexcept {
    return shared.storage_refusal ? shared.storage_refusal->at + std::chrono::minutes{1} : instant_never;
  }

  [[nodiscard]] leader* own_leader() noexcept {
    return machine.in<leading>() != nullptr ? &machine.in<leading>()->leader() : nullptr;
  }
  [[nodiscard]] follower* own_follower() noexcept {
    return machine.in<following>() != nullptr ? &machine.in<following>()->follower() : nullptr;
  }
  [[nodiscard]] std::optional<replica_info> current_master() {
    return own_follower() != nullptr ? own_follower()->current_master() : std::nullopt;
  }
  /// Whether this master knows other replicas, one of which could be promoted.
  [[nodiscard]] bool is_replaceable_master() noexcept {
    return own_leader() != nullptr && !shared.journal.meta().known_replicas.empty();
  }

  [[nodiscard]] bool accepts_changes() const { return shared.phase() == phase::serving && !machine.condition(); }

  [[nodiscard]] std::string status_message() const {
    const auto found = most_urgent_condition();
    return found ? shared.text_of(*found) : "";
  }

  [[nodiscard]] std::optional<condition> most_urgent_condition() const {
    if (auto own = machine.condition()) return own;
    if (const auto& meta = shared.journal.meta(); meta.lost) {
      const bool is_restored_by_slave = meta.last_role == role::master && !shared.options.has_arbiter;
      return conditions::database_lost{is_restored_by_slave ? std::optional{meta.lost->history.last} : std::nullopt};
    }
    if (shared.storage_refusal) return shared.storage_refusal;
    if (shared.higher_term) return shared.higher_term;
    if (awaits_bootstrap && !shared.options.has_arbiter) return bootstrap_wait();
    return arbiter.fault();
  }

  shared_state shared;
  log_shipper shipper{shared};
  record_watch arbiter{shared};
  role_machine machine{{shared, shipper, arbiter}};
  pause_command pause{shared, arbiter};
  rejoin_runner rejoins{shared, arbiter};
  replication::commands commands{{shared, shipper, arbiter}, machine, pause, rejoins};
  divergence_reports divergences{shared};
  redirect_target redirect{shared};
  instant last_input_time{};
  /// Requests before this time may have arrived while this master was suspended.
  instant backlog_ends_at{instant::min()};
  bool awaits_bootstrap{false};  ///< this empty replica waits for a grid to be created

 private:
  /// Begins a resync, which replaces the database with a copy from `source`. A busy replica skips it, because the
  /// message that triggers it is repeated within seconds.
  void resync(const described_peer& source, instant now) {
    if (!shared.operation.is_free() || !machine.is_idle() || shared.phase() == phase::stepped_down) return;
    begin_copy(to::copying::purpose::resync, source, fmt::format("returns to the grid of '{}'", source.replica.name),
               now);
  }

  void begin_copy(to::copying::purpose reason, const described_peer& source, std::string_view activity, instant now) {
    const role former_role = shared.role();
    machine.active().stop(former_role == role::master ? refusal::not_master : refusal::not_ready,
                          {errc::not_master, fmt::format("'{}' {}", shared.options.name, activity)});
    machine.become(to::copying{reason, former_role, source}, now);
  }

  [[nodiscard]] conditions::awaits_bootstrap bootstrap_wait() const {
    const auto direct = shared.contacts.check_not_forwarded();
    return {direct ? "" : direct.error().message};
  }

  void update_bootstrap_wait(instant now) {
    const bool is_empty = !shared.history().has_database();
    if (shared.options.has_arbiter) {
      awaits_bootstrap = is_empty && arbiter.is_record_missing() && !shared.emptiness.replica_with_data(now);
    } else if (!is_empty || !check_bootstrap(shared, arbiter, now)) {
      awaits_bootstrap = false;
    } else if (!awaits_bootstrap) {
      const bool has_found_no_master = shared.phase() == phase::searching && own_follower()->finder().search_end();
      awaits_bootstrap = has_found_no_master || shared.operation.get<operations::bootstrap>() != nullptr;
      if (awaits_bootstrap) shared.report(event_kind::no_master, "", shared.text_of(bootstrap_wait()));
    }
  }

  [[nodiscard]] error why_not_master() {
    const auto& name = shared.options.name;
    if (shared.phase() == phase::failed) return {errc::io_error, shared.text_of(*machine.condition())};
    if (machine.is_halted()) return {errc::unavailable, fmt::format("replica '{}' is shutting down", name)};
    if (shared.phase() == phase::stepped_down) return {errc::not_master, shared.text_of(*machine.condition())};
    if (shared.role() == role::master) {
      return {errc::unavailable, fmt::format("master '{}' is starting: try again later", name)};
    }
    const auto& last_master = shared.memory.last_master;
    std::string whereabouts = "it has not reached a master since it started";
    if (last_master) whereabouts = fmt::format("its last master, '{}', does not answer now", *last_master);
    if (const auto master = current_master()) whereabouts = fmt::format("its master is '{}'", master->name);
    // The error begins with the same words as in IceGrid's own registry, because users search for those words.
    return {
        errc::not_master,
        fmt::format("this operation is not allowed on a slave or read-only master registry: '{}' is a slave, and {}",
                    name, whereabouts)};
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
  if (!log) {
    return fail(
        log.error().code,
        "{}; copy the data from another replica (docs/guide/recovery.md#replace-a-replicas-disk), or restore a backup",
        log.error().message);
  }
  auto inner = std::make_unique<state>(std::move(options), std::move(meta), *std::move(log), machine, random);
  inner->shared.digest = stored.digest;
  const auto& settings = inner->shared.options;
  const role first_role = role_at_start(settings, inner->shared.journal.meta());
  inner->machine.become(settings.initdb_from_replica ? transition{to::copying{to::copying::purpose::initdb, first_role}}
                                                     : to::starting::in(first_role, settings),
                        now);
  inner->advance(now);
  return std::unique_ptr<replica>{new replica{std::move(inner)}};
}

replica::replica(std::unique_ptr<state> inner) noexcept : state_{std::move(inner)} {}
replica::~replica() = default;

// --- Changes and commands ---

void replica::handle_proposal(ticket id, bytes change, instant now) {
  if (auto* master = state_->admit_change(id, now)) master->handle_proposal(id, std::move(change), now);
}
void replica::handle_barrier(ticket id, instant now) {
  if (auto* master = state_->admit_change(id, now)) master->handle_barrier(id, now);
}
void replica::handle_command(ticket id, const operator_command& command, instant now) {
  const auto begun = state_->begin_input(now)
                         ? state_->begin_command(id, command, now)
                         : fail(errc::unavailable, "replica '{}' has stopped", state_->shared.options.name);
  if (!begun) state_->shared.complete_command(id, begun);
  state_->advance(now);
}

// --- The network and the arbiter ---

void replica::handle_message(peer_id from, message received, instant now) {
  if (!state_->begin_input(now)) return;
  auto* const master = state_->machine.in<leading>();
  const auto* const sender = claimed_sender(received);
  if (master != nullptr && sender != nullptr) master->orders().observe(from, *sender);
  // Process the sender's description before its refusal, which makes the slave back off. In the other order, the slave
  // would mistake the master that refused it for a newly found one, and retry without a pause.
  if (const auto* denied = std::get_if<refused>(&received)) state_->observe(denied->from, now);
  state_->machine.active().handle_message(from, received, now);
  std::visit([&](const auto& content) { state_->dispatch(from, content, now); }, received);
  state_->advance(now);
}

void replica::handle_peer_gone(peer_id peer, instant now) {
  if (!state_->begin_input(now)) return;
  state_->shipper.handle_peer_gone(peer, now);
  state_->rejoins.handle_peer_gone(peer);
  state_->machine.active().handle_peer_gone(peer, now);
  state_->advance(now);
}

void replica::handle_arbiter_answer(const result<arbiter::record>& answer, instant now) {
  if (!state_->begin_input(now)) return;
  const auto kind = state_->arbiter.handle_answer(answer, now);
  state_->pause.handle_answer(kind, now);
  state_->machine.active().handle_arbiter_answer(kind, now);
  state_->arbiter.update_fault(now);
  state_->advance(now);
}

void replica::handle_search(std::uint64_t round, const search_event& progress, instant now) {
  auto& contacts = state_->shared.contacts;
  std::visit(overloaded{[&](const search_events::locators& found) { contacts.handle_locators(found.addresses, round); },
                        [&](const contact& outcome) { state_->handle_contact(outcome, round); },
                        [&](search_events::slow_lookup) { contacts.handle_slow_lookup(round); },
                        [&](search_events::complete) {
                          if (!state_->begin_input(now)) return;
                          state_->machine.active().handle_search_complete(round);
                          handle_tick(now);
                        }},
             progress);
}

void replica::forget_replica(const replica_info& known, instant now) {
  state_->shared.journal.forget_replica(known, now);
}

void replica::forget_address(const replica_info& known, instant now) {
  state_->shared.journal.forget_address(known, now);
}

void replica::set_last_choices(std::set<std::string> names) { state_->shared.last_choices = std::move(names); }

void replica::handle_report(bytes report, instant now) {
  if (state_->shared.own_report == report) return;
  state_->shared.own_report = std::move(report);
  if (state_->own_leader() != nullptr) state_->shipper.refresh_replica_set(now);
  if (auto* slave = state_->own_follower()) slave->announce_report(now);
  state_->advance(now);
}

void replica::handle_listening(instant now) {
  if (!state_->is_replaceable_master() || state_->shared.options.has_arbiter) return;
  state_->own_leader()->verify_at_first_call(now);
}

void replica::handle_later_term(std::optional<std::string> evidence, instant now) {
  if (!evidence) return state_->shared.higher_term.reset();
  state_->shared.higher_term = conditions::higher_term_seen{*std::move(evidence)};
  if (auto* master = state_->machine.in<leading>()) master->search().hurry(now);
}

// --- The disk and the clock ---

void replica::handle_committed(const result<void>& outcome, std::optional<std::uint64_t> digest, instant now) {
  state_->shared.digest = digest;
  const bool is_running = state_->begin_input(now);
  const write_purpose purpose = state_->shared.end_write(outcome, now);
  // A halted replica ignores a committed role. It still handles committed data, so that readers see what is on disk.
  if (purpose == write_purpose::data || (purpose == write_purpose::role && is_running)) {
    state_->machine.writer().handle_committed(purpose, outcome, now);
  }
  if (!outcome && outcome.error().code == errc::io_error) {
    const conditions::storage_failed cause{outcome.error().message};
    state_->interrupt_commands();
    state_->machine.halt({state_->shared.role(), phase::failed, cause}, refusal::storage,
                         {errc::unavailable, state_->shared.text_of(cause)}, now);
  }
  state_->advance(now);
}

void replica::handle_tail_saved(const result<std::string>& outcome, instant now) {
  if (!std::exchange(state_->shared.is_saving_file, false)) return;  // the replica has halted
  state_->machine.writer().handle_file_saved(outcome, now);
  state_->advance(now);
}

void replica::handle_tick(instant now) {
  if (!state_->begin_input(now)) return;
  if (now >= state_->storage_refusal_end()) state_->shared.storage_refusal.reset();
  state_->machine.active().handle_tick(now);
  state_->shipper.handle_tick(now);
  state_->advance(now);
}

void replica::handle_stop(instant now) {
  if (state_->machine.is_halted()) return;
  state_->interrupt_commands();
  state_->machine.halt({state_->shared.role(), state_->shared.phase()}, refusal::session_unwanted,
                       {errc::unavailable, fmt::format("replica '{}' is shutting down", state_->shared.options.name)},
                       now);
  if (state_->shared.journal.flush_due() != instant_never && state_->shared.phase() != phase::copying) state_->flush();
}

ready replica::poll_ready(instant now) {
  // A batch begins only here, so that all proposals since the previous call can share one commit.
  if (auto* master = state_->own_leader()) master->begin_batch(now);
  if (now >= next_deadline()) handle_tick(now);
  return std::exchange(state_->shared.effects, {});
}

instant replica::next_deadline() const {
  auto& own = *state_;
  if (own.machine.is_halted()) return instant_never;
  const instant pause_check = own.last_input_time + own.shared.options.master_silence_timeout / 2;
  return std::min({own.machine.active().next_deadline(), own.shipper.next_deadline(),
                   own.shared.operation.next_deadline(), own.pause.next_deadline(), own.rejoins.next_deadline(),
                   own.storage_refusal_end(), own.flush_due(),
                   own.is_replaceable_master() ? pause_check : instant_never});
}

// --- Queries ---

const history& replica::history() const noexcept { return state_->shared.history(); }
const durable_meta& replica::meta() const noexcept { return state_->shared.journal.meta(); }
bool replica::is_active_slave(peer_id peer) const { return state_->shipper.is_active(peer); }

basic_status replica::basic_status() const {
  const auto& shared = state_->shared;
  const auto& terms = shared.history().terms;
  replication::basic_status out;
  out.role = shared.role();
  out.phase = shared.phase();
  out.has_database = shared.history().has_database();
  out.accepts_changes = state_->accepts_changes();
  out.has_queued_proposals = state_->own_leader() != nullptr && state_->own_leader()->has_queued_proposals();
  if (const auto& better = state_->redirect.target()) out.better_replica = &*better;
  out.is_stale = out.phase == phase::stepped_down || out.better_replica != nullptr || shared.higher_term;
  out.awaits_bootstrap = state_->awaits_bootstrap;
  out.is_just_restored = shared.memory.has_started_restored ||
                         (terms.current().is_begun_by_copy() && terms.term_of(history().last) != terms.current());
  out.has_storage_refusal = shared.storage_refusal.has_value();
  out.last_contact = shared.memory.last_contact;
  if (auto* const slave = state_->machine.in<following>()) {
    out.is_catching_up_after_start = slave->follower().is_catching_up_after_start();
    out.is_partitioned = slave->is_partitioned();
    out.master = slave->follower().master();
    out.master_peer = slave->follower().master_peer();
  }
  // A slave must not begin to serve during shutdown.
  if (state_->machine.is_halted()) out.is_catching_up_after_start = out.role == role::slave;
  return out;
}

health_status replica::health(instant now) const {
  // Ignore a rejected write after this time, so that callers try again. Only a successful change can show that the disk
  // has space again.
  constexpr duration refusal_memory = std::chrono::seconds{10};
  const auto& shared = state_->shared;
  return {.status_message = state_->status_message(),
          .can_acknowledge = state_->accepts_changes() &&
                             state_->shipper.active_count() >= shared.options.active_slaves_min &&
                             (!shared.storage_refusal || shared.storage_refusal->at < now - refusal_memory),
          .recent_refusals = state_->shipper.recent_refusals(now),
          .open_conflicts = state_->divergences.current(now)};
}

status replica::status() const {
  const auto& shared = state_->shared;
  const auto& shipper = state_->shipper;
  replication::status out;
  out.role = shared.role();
  out.phase = shared.phase();
  out.history = shared.history();
  out.log_first = shared.journal.log().first();
  out.log_entries = shared.journal.log().size();
  out.log_bytes = shared.journal.log().held_bytes();
  out.waiting_proposals = state_->own_leader() != nullptr ? state_->own_leader()->unanswered_count() : 0;
  out.slaves = shipper.slaves();
  if (shared.is_master_now()) out.master_name = shared.options.name;
  if (auto master = state_->current_master()) out.master_name = std::move(master->name);
  out.status_message = state_->status_message();
  out.unasked = shared.memory.unasked;
  if (!state_->arbiter.is_unreachable()) out.record = state_->arbiter.record();
  if (out.record) out.in_sync = out.record->names();
  std::erase_if(out.in_sync, [&](const std::string& name) {
    if (name != shared.options.name) return shipper.has_refused(name) && !shipper.peer_of(name);
    return shared.phase() == phase::refused || !out.record->vouches_for(shared.describe_self());
  });
  return out;
}

}  // namespace muster::grid::replication
