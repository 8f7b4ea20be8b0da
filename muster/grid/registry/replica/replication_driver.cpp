#include "muster/grid/registry/replica/replication_driver.hpp"

#include <utility>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::registry {
namespace {

// Loads the store: rows go to the state machine, metadata and log to the replication core.
class store_loader final : public replication::load_visitor {
 public:
  explicit store_loader(catalog_machine& machine) : machine_{machine} {}

  result<void> meta(byte_view content) override {
    stored.meta = bytes{content.begin(), content.end()};
    return {};
  }
  result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) override {
    return machine_.load_row(table, key, value);
  }
  result<void> log(lineage::serial number, byte_view change) override {
    stored.log.push_back({number, replication::shared_bytes{change}});
    return {};
  }

  replication::stored_state stored;

 private:
  catalog_machine& machine_;
};

severity severity_of(replication::event_kind kind) {
  using enum replication::event_kind;
  switch (kind) {
    case start_refused:
    case stepped_down:
    case storage_failed:
    case refused_by_master:
    case other_master_seen:
    case tail_not_saved:
    case data_differs:
    case refused_master: return severity::error;
    case startup_unanswered:
    case start_forced:
    case slave_dropped:
    case slave_refused:
    case master_lost:
    case no_master:
    case apply_failed:
    case tail_saved:
    case takeover_trouble:
    case storage_refused: return severity::warning;
    case master_serving:
    case term_begun:
    case became_slave:
    case took_over:
    case record_changed:
    case slave_opened:
    case slave_active:
    case master_found:
    case slave_caught_up:
    case snapshot_sent:
    case snapshot_installed: return severity::info;
  }
  return severity::info;
}

}  // namespace

replication_driver::replication_driver(ports dependencies, int trace_level, std::uint64_t seed)
    : strand_{dependencies.strand},
      store_{dependencies.store},
      peers_{dependencies.peers},
      tails_{dependencies.tails},
      log_{dependencies.log},
      metrics_{dependencies.metrics},
      arbiter_{dependencies.arbiter},
      trace_level_{trace_level},
      random_{seed} {}

result<void> replication_driver::load(const replication::options& options, hooks callbacks) {
  const auto now = strand_.now();
  store_loader visitor{machine_};
  if (auto loaded = store_.load(visitor); !loaded) return loaded;
  if (auto built = machine_.finish_load(); !built) return built;

  visitor.stored.digest = store_.digest();
  auto replica = replication::replica::make(options, std::move(visitor.stored), machine_, random_, now);
  if (!replica) return fail(std::move(replica).error());
  replica_ = std::move(*replica);
  hooks_ = std::move(callbacks);
  machine_.observe(hooks_.on_state);
  return {};
}

bool replication_driver::is_serving() const {
  using enum replication::phase;
  const auto core = replica_->basic_status();
  const auto phase = core.phase;
  if (has_served_) return phase != failed;
  const bool is_started =
      phase != asking && phase != copying && phase != storing_role && phase != start_refused && phase != failed;
  return is_started && core.has_database && !core.is_catching_up_after_start;
}

// --- Inputs ---

replication::ticket replication_driver::add_waiter(waiter caller) {
  const replication::ticket ticket{++last_ticket_};
  waiters_.emplace(ticket.value(), std::move(caller));
  return ticket;
}

bool replication_driver::is_no_op(const catalog::change& change) const {
  // Return false if other proposals are queued: they are applied first, and `change` might have an effect after them.
  const auto core = replica_->basic_status();
  const bool is_applied_next = core.accepts_changes && !core.has_queued_proposals;
  return is_applied_next && catalog::changes_nothing(machine_.published(), change);
}

void replication_driver::propose(const catalog::change& change, change_done done) {
  const auto now = strand_.now();
  const auto ticket = add_waiter({.done = std::move(done), .start_time = now});
  if (is_no_op(change)) {
    // The change would have no effect, but the local state may be unacknowledged or stale. A barrier confirms it before
    // the caller gets the answer.
    replica_->handle_barrier(ticket, now);
  } else {
    replica_->handle_proposal(ticket, catalog::encode(change), now);
  }
}

void replication_driver::barrier(change_done done) {
  replica_->handle_barrier(add_waiter({.done = std::move(done), .is_proposal = false}), strand_.now());
}

void replication_driver::run_command(const replication::operator_command& command, change_done done) {
  replica_->handle_command(add_waiter({.done = std::move(done), .is_proposal = false}), command, strand_.now());
}

void replication_driver::post_message(replication::peer_id from, replication::message message) {
  strand_.post([this, from, message = std::move(message)]() mutable {
    trace(message, message_direction::received, from);
    replica_->handle_message(from, std::move(message), strand_.now());
  });
}

void replication_driver::post_peer_gone(replication::peer_id peer) {
  strand_.post([this, peer] { replica_->handle_peer_gone(peer, strand_.now()); });
}

void replication_driver::post_search_event(std::uint64_t round, replication::search_event progress) {
  strand_.post(
      [this, round, progress = std::move(progress)] { replica_->handle_search(round, progress, strand_.now()); });
}

void replication_driver::post_forget_address(replication::replica_info known) {
  strand_.post([this, known = std::move(known)] { replica_->forget_address(known, strand_.now()); });
}

void replication_driver::tick(instant now) {
  if (now >= replica_->next_deadline()) replica_->handle_tick(now);
  if (now >= tails_due_) look_at_tails(now);
}

// Checks for files of diverged changes (*tails*). An operator who applies or discards a tail changes only its file, and
// does not notify the replica. So the driver polls every second while a tail is undecided.
void replication_driver::look_at_tails(instant now) {
  const auto found = tails_.find_undecided();
  if (found) undecided_tail_ = found->empty() ? "" : found->front();
  tails_due_ = found && found->empty() ? instant_never : now + std::chrono::seconds{1};
}

// --- Effects ---

void replication_driver::perform_effects() {
  bool had_effects = false;
  for (auto effects = replica_->poll_ready(strand_.now()); !effects.empty();
       effects = replica_->poll_ready(strand_.now())) {
    perform(effects);
    had_effects = true;
  }
  has_served_ = is_serving();
  const auto core = replica_->basic_status();
  const bool may_lack_changes =
      core.is_stale || (core.role == replication::role::slave && core.phase != replication::phase::active);
  if (has_served_ && std::exchange(is_marked_stale_, may_lack_changes) != may_lack_changes) {
    tails_.mark_stale(may_lack_changes);
  }
  if (!had_effects) return;
  metrics_.measure_catalog(machine_.published());
  metrics_.measure_replica(*replica_, {.is_serving = is_serving(), .changes_waiting = waiters_.size()}, strand_.now());
}

void replication_driver::answer_callers() { answer(replica_->poll_ready(strand_.now()).completions); }

void replication_driver::answer(std::vector<replication::completion> completions) {
  for (auto& completion : completions) {
    const auto found = waiters_.find(completion.id.value());
    if (found == waiters_.end()) continue;
    auto entry = std::move(found->second);
    waiters_.erase(found);
    if (entry.is_proposal) metrics_.count_answer(completion.outcome, strand_.now() - entry.start_time);
    entry.done(std::move(completion.outcome));
  }
}

void replication_driver::perform(replication::ready& effects) {
  for (auto& message : effects.messages) {
    trace(message.content, message_direction::sent, message.to);
    peers_.send(std::move(message));
  }
  if (effects.replicas) hooks_.on_replica_set(std::move(effects.replicas));
  for (const auto& event : effects.events) report(event);
  answer(std::move(effects.completions));
  if (effects.search) {
    hooks_.on_search(*effects.search);
    peers_.discover(std::move(*effects.search));
  }
  // Start the call to the arbiter from the strand, on purpose: if a commit hangs and blocks the strand, the master
  // stops renewing its record at the arbiter, and so loses its role.
  if (effects.arbiter_call) {
    arbiter_->call(*std::move(effects.arbiter_call), [this](result<arbiter::record> reply) {
      strand_.post([this, reply = std::move(reply)] { replica_->handle_arbiter_answer(reply, strand_.now()); });
    });
  }
  if (effects.tail) {
    auto saved = tails_.save(*effects.tail);
    if (saved) metrics_.count_saved_diverged_tail();
    look_at_tails(strand_.now());
    replica_->handle_tail_saved(saved, strand_.now());
  }
  if (effects.saves_database) {
    const auto saved = tails_.save_database({replica_->meta(), machine_.published()});
    replica_->handle_tail_saved(saved, strand_.now());
  }
  if (effects.persist) persist(std::move(*effects.persist));
}

void replication_driver::persist(replication::commit commit) {
  const auto changes = commit.log_append.size();
  const auto start_time = strand_.now();
  const auto outcome = store_.commit(std::move(commit));
  const auto end_time = strand_.now();
  if (outcome && changes != 0) metrics_.count_commit(changes, end_time - start_time);
  replica_->handle_committed(outcome, store_.digest(), end_time);
}

void replication_driver::report(const replication::event& core_event) {
  auto line = event{severity_of(core_event.kind), replication::to_string(core_event.kind)};
  if (!core_event.replica.empty()) line.with("replica", core_event.replica);
  if (core_event.serial.value() != 0) line.with("serial", core_event.serial);
  log_.write(line.with("message", core_event.message));
  metrics_.count_event(core_event);
  hooks_.on_event(core_event);
}

void replication_driver::trace(const replication::message& message, message_direction direction,
                               replication::peer_id peer) {
  if (const auto line = trace_of(message, direction, peer, trace_level_)) log_.write(*line);
}

}  // namespace muster::grid::registry
