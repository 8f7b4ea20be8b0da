#include "sim/replicas/node.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/protocol/framing.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"

namespace muster::sim::replicas {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

/// Passes the rows of a store to the state machine, and keeps the store's metadata and log for the replica.
class state_loader final : public grid::replication::load_visitor {
 public:
  state_loader(grid::replication::stored_state& stored, grid::registry::catalog_machine& machine) noexcept
      : stored_{stored}, machine_{machine} {}

  result<void> meta(byte_view content) override {
    stored_.meta = bytes{content.begin(), content.end()};
    return {};
  }
  result<void> row(std::uint8_t table, std::uint64_t key, byte_view value) override {
    return machine_.load_row(table, key, value);
  }
  result<void> log(grid::lineage::serial number, byte_view change) override {
    stored_.log.push_back({number, grid::replication::shared_bytes{change}});
    return {};
  }

 private:
  grid::replication::stored_state& stored_;
  grid::registry::catalog_machine& machine_;
};

duration random_duration(prng& random, duration limit) {
  return duration{static_cast<duration::rep>(random.below(static_cast<std::uint64_t>(limit.count()) + 1))};
}

}  // namespace

bytes endpoints_of(node_index index, std::uint64_t version) {
  byte_writer out;
  out.size(index);
  out.size(version);
  return std::move(out).take();
}

std::optional<node_index> node_of_endpoints(byte_view endpoints) {
  byte_reader in{endpoints};
  const auto index = in.size();
  return in.failed() ? std::nullopt : std::optional<node_index>{index};
}

struct node::process {
  process(std::uint64_t number, std::uint64_t seed) : id{number}, random{seed} {}

  std::uint64_t id;
  prng random;
  faulty_machine state_machine;
  std::unique_ptr<grid::replication::replica> replica;

  // The process's clock shows `local_start_time` when the simulation's clock shows `start_time`. It runs too fast by
  // `drift_ppm` parts per million, or too slow if that is negative.
  instant start_time{};
  instant local_start_time{};
  std::int64_t drift_ppm{0};

  std::vector<std::function<void(process&)>> inbox;
  bool in_turn{false};
  bool is_stopping{false};
  instant next_tick{instant_never};
  std::string logged_status;

  bool is_committing{false};
  std::optional<result<void>> commit_outcome;  ///< passed to the replica when the commit's duration has elapsed
  bool commit_ended_in_pause{false};
  durable_step committed_step;
  /// Only for `sabotage::tears_commits`: a copy of the commit. A crash during the commit stores only its rows.
  grid::replication::commit commit_to_tear;

  std::uint64_t messages_sent{0};
  std::map<peer_id, grid::replication::frame_assembly> assemblies;
  std::map<node_index, peer_id> outgoing_connections;
  std::set<peer_id> gone_peers;
  std::uint64_t discovery_round{0};
  bool is_discovering{false};
  std::set<peer_id> awaited_peers;
};

node::node(node_index index, world& environment)
    : index_{index},
      name_{fmt::format("r{}", index)},
      world_{environment},
      files_fail_{environment.settings.faults.disk_full > 0},
      commit_time_max_{environment.settings.commit_time_max} {}

node::~node() = default;

const grid::replication::replica* node::replica() const noexcept {
  return process_ ? process_->replica.get() : nullptr;
}

const grid::catalog::state& node::published() const {
  MUSTER_INVARIANT(process_, "only a process has a published state");
  return process_->state_machine.catalog().published();
}

instant node::local_now() const {
  const duration elapsed = world_.clock.now() - process_->start_time;
  return process_->local_start_time + elapsed + elapsed / 1'000'000 * process_->drift_ppm;
}

void node::start(const start_options& options) {
  MUSTER_INVARIANT(!process_, "a machine runs one replica process");
  options_ = options;
  paused_ = false;
  process_ = std::make_unique<process>(++last_process_id_, world_.random());
  process& proc = *process_;
  proc.start_time = world_.clock.now();
  proc.local_start_time = instant{} + std::chrono::seconds{static_cast<std::int64_t>(proc.random.below(1'000'000))};
  if (const auto drift_max = static_cast<std::uint64_t>(world_.settings.clock_drift_ppm_max); drift_max != 0) {
    proc.drift_ppm =
        static_cast<std::int64_t>(proc.random.below(2 * drift_max + 1)) - static_cast<std::int64_t>(drift_max);
  }
  world_.log.line(world_.clock.now(), name_, "starts as {}{}{}", to_string(options.role),
                  options.force ? " with --force" : "", options.copy_from ? " as a copy of " + *options.copy_from : "");
  world_.net.process_started(index_);

  grid::replication::stored_state stored;
  state_loader visitor{stored, proc.state_machine.catalog()};
  result<void> loaded = disk_.load(visitor);
  if (loaded) loaded = proc.state_machine.catalog().finish_load();
  if (!loaded) {
    world_.observer.on_violation(fmt::format("the database of {} cannot be opened: {}", name_, loaded.error().message));
    return;
  }
  if (has_defect(sabotage::slave_skips_changes) && options.role == grid::replication::role::slave) {
    proc.state_machine.skip_changes(proc.random);
  }

  // The simulated operator decides the role at each start, as a real one does by renaming a replica.
  if (auto meta = grid::replication::decode_meta(stored.meta.value_or(bytes{}))) {
    meta->appointed.reset();
    stored.meta = encode(*meta);
  }
  grid::replication::options settings = world_.settings.options;
  settings.name = name_;
  std::erase(settings.locators, name_);
  if (is_hasty_) settings.failover_timeout /= 2 + static_cast<int>(proc.random.below(10));
  settings.role = options.role;
  settings.force = options.force;
  settings.initdb_from_replica = options.copy_from;
  settings.report = endpoints_of(index_, endpoints_version_);
  auto created = grid::replication::replica::make(std::move(settings), std::move(stored), proc.state_machine,
                                                  proc.random, local_now());
  if (!created) {
    world_.observer.on_violation(fmt::format("{} cannot start: {}", name_, created.error().message));
    return;
  }
  proc.replica = std::move(*created);
  // Some processes take themselves for a last choice. That must cost no failover, and no acknowledged change.
  if (proc.random() % 8 == 0) proc.replica->set_last_choices({name_});
  world_.observer.on_started(index_);
  post([](process&) {});  // an empty action, so that the replica's initial effects are performed
}

void node::kill() {
  if (!process_) return;
  world_.log.line(world_.clock.now(), name_, "is killed{}", disk_.unsettled() ? " in the middle of a commit" : "");
  end_process(/*refused_to_start=*/false);
}

void node::end_process(bool refused_to_start) {
  if (disk_.unsettled()) {  // a commit has begun, but is not durable yet
    if (has_defect(sabotage::tears_commits)) {
      grid::replication::commit torn;
      torn.rows = std::move(process_->commit_to_tear.rows);
      torn.meta = disk_.durable().meta;
      disk_.discard_unsettled();
      static_cast<void>(disk_.commit(std::move(torn)));
      disk_.settle();
    } else if (disk_.crash(world_.random)) {
      world_.observer.on_durable(index_, process_->committed_step);
    }
  } else {
    static_cast<void>(disk_.crash(world_.random));
  }
  process_.reset();
  world_.net.process_ended(index_);
  world_.observer.on_ended(index_, refused_to_start);
}

void node::stop() {
  if (!process_) return;
  world_.log.line(world_.clock.now(), name_, "is asked to stop");
  post([this](process& proc) {
    proc.replica->handle_stop(local_now());
    proc.is_stopping = true;
  });
}

void node::pause() {
  if (!process_ || paused_) return;
  world_.log.line(world_.clock.now(), name_, "is paused");
  paused_ = true;
}

void node::resume() {
  if (!process_ || !paused_) return;
  world_.log.line(world_.clock.now(), name_, "resumes");
  paused_ = false;
  world_.observer.on_resumed(index_);
  if (std::exchange(process_->commit_ended_in_pause, false)) {
    end_commit();
  } else {
    run_turn();
  }
}

void node::set_next_stage_fails(bool fails) {
  if (process_) process_->state_machine.set_next_stage_fails(fails);
}

void node::change_endpoints() {
  ++endpoints_version_;
  world_.log.line(world_.clock.now(), name_, "** has new endpoints");
  post([this](process& proc) { proc.replica->handle_report(endpoints_of(index_, endpoints_version_), local_now()); });
}

void node::execute(ticket id, const command& issued) {
  constexpr std::array verbs{"promote", "rejoin", "bootstrap", "pause", "resume"};
  world_.log.line(world_.clock.now(), name_, "** call {}: {} {}{}", id, verbs.at(static_cast<std::size_t>(issued.verb)),
                  issued.subject, issued.force ? " --force" : "");
  post([this, id, issued](process& proc) {
    using enum command::kind;
    namespace asked = grid::replication::operator_commands;
    const auto run = [&](const grid::replication::operator_command& one) {
      proc.replica->handle_command(id, one, local_now());
    };
    switch (issued.verb) {
      case promote: return run(asked::promote{issued.subject, issued.force});
      case rejoin: return run(asked::rejoin{issued.subject});
      case bootstrap: return run(asked::bootstrap{issued.force});
      case pause:
      case resume: return run(asked::pause_failover{issued.verb == pause});
    }
  });
}

grid::replication::listed_replica node::listing() const {
  return {name_, grid::replication::decode_meta(disk_.durable().meta).value_or(grid::replication::durable_meta{}).disk};
}

void node::repair_clock() {
  if (std::exchange(is_hasty_, false)) kill();
}

void node::call_arbiter(arbiter::request request) {
  if (request.replacement) {
    world_.log.add_to_hash(bytes{request.replacement->value.begin(), request.replacement->value.end()});
  }
  const auto status = replica()->status();
  simulated_arbiter::caller self{index_, listing(), status.role == grid::replication::role::master};
  for (const auto& slave : status.slaves) self.connected_slaves.push_back(slave.name);
  world_.arbiter.call(
      self, std::move(request), [this, process_id = process_->id](const result<arbiter::record>& answer) {
        if (!process_ || process_->id != process_id) return;
        post([this, answer](process& running) { running.replica->handle_arbiter_answer(answer, local_now()); });
      });
}

void node::propose(ticket id, bytes change) {
  post([this, id, content = std::move(change)](process& proc) mutable {
    proc.replica->handle_proposal(id, std::move(content), local_now());
  });
}

void node::barrier(ticket id) {
  post([this, id](process& proc) {
    if (has_defect(sabotage::answers_from_own_copy) && proc.replica->basic_status().accepts_changes) {
      return world_.observer.on_completion(index_, id, proc.replica->history().last);
    }
    proc.replica->handle_barrier(id, local_now());
  });
}

void node::deliver(peer_id from, bytes content) {
  if (!process_) return;
  auto assembled = process_->assemblies[from].add(content);
  if (!assembled) {
    world_.observer.on_violation(fmt::format("{} cannot read a frame: {}", name_, assembled.error().message));
    return;
  }
  if (!*assembled) return;
  auto decoded = grid::replication::decode(**assembled);
  if (!decoded) {
    world_.observer.on_violation(fmt::format("{} cannot read a message: {}", name_, decoded.error().message));
    return;
  }
  if (intercept(from, *decoded)) return;
  post([this, from, message = std::move(*decoded)](process&) mutable { handle_message(from, std::move(message)); });
}

bool node::intercept(peer_id from, const grid::replication::message& message) {
  const auto* append = std::get_if<grid::replication::append>(&message);
  const bool is_two_faced = has_defect(sabotage::candidate_acknowledges);
  if (is_two_faced && replica()->basic_status().accepts_changes) {
    // The old master hears nothing of the failover from its former slave.
    const auto* question = std::get_if<grid::replication::describe>(&message);
    if (question != nullptr ? question->from.role == grid::replication::role::master
                            : std::holds_alternative<grid::replication::closed>(message))
      return true;
  }
  if (append == nullptr) return false;
  if (has_defect(sabotage::swallows_heartbeats)) return append->entries.empty();
  const bool forges = is_two_faced ? replica()->basic_status().accepts_changes
                                   : has_defect(sabotage::acknowledges_unread) && !append->entries.empty() &&
                                         world_.random.chance(1, 10);
  if (!forges) return false;
  const auto last = append->entries.empty() ? append->previous : append->entries.back().number;
  const grid::replication::appended forged{append->session, last, append->replica_set_version};
  send(from, forged, grid::replication::supported_versions.max);
  return true;
}

void node::send(peer_id to, const grid::replication::message& message, std::uint8_t version) {
  for (bytes& frame : grid::replication::to_frames(grid::replication::encode(message, version),
                                                   ++process_->messages_sent, world_.settings.frame_bytes_max)) {
    world_.log.add_to_hash(frame);
    world_.net.send(to, std::move(frame));
  }
}

void node::handle_message(peer_id from, grid::replication::message message) {
  if (process_->gone_peers.contains(from)) return;
  world_.log.line(world_.clock.now(), name_, "<- {} {}", world_.net.far_end(from), brief(message));
  std::optional<grid::replication::description> answer;
  if (const auto* described = std::get_if<grid::replication::description>(&message)) answer = *described;
  process_->replica->handle_message(from, std::move(message), local_now());
  if (!answer) return;
  process_->replica->handle_search(answer->round, grid::replication::contact{.peer = answer->from.name}, local_now());
  handle_discovery_answer(from, answer->round);
}

void node::peer_gone(peer_id peer) {
  post([this, peer](process& proc) {
    world_.log.line(world_.clock.now(), name_, "connection {} to {} is gone", peer, world_.net.far_end(peer));
    proc.gone_peers.insert(peer);
    proc.assemblies.erase(peer);
    proc.replica->handle_peer_gone(peer, local_now());
    handle_discovery_answer(peer, proc.discovery_round);
  });
}

void node::post(std::function<void(process&)> action) {
  if (!process_ || !process_->replica || process_->is_stopping) return;
  process_->inbox.push_back(std::move(action));
  run_turn();
}

void node::run_turn() {
  process& proc = *process_;
  if (paused_ || proc.in_turn || !proc.replica || (proc.is_committing && world_.settings.commit_blocks)) return;
  proc.in_turn = true;
  do {
    const auto actions = std::exchange(proc.inbox, {});
    for (const auto& action : actions) action(proc);
    perform_effects();
  } while (!proc.inbox.empty() && !(proc.is_committing && world_.settings.commit_blocks));
  proc.in_turn = false;
  options_.role = proc.replica->basic_status().role;
  log_status();
  world_.observer.on_turn(index_);

  const grid::replication::phase phase = proc.replica->basic_status().phase;
  if (!proc.is_committing &&
      (phase == grid::replication::phase::start_refused || phase == grid::replication::phase::failed)) {
    world_.log.line(world_.clock.now(), name_, "ends: {}", to_string(phase));
    end_process(phase == grid::replication::phase::start_refused);
  } else if (!proc.is_committing && proc.is_stopping) {
    world_.log.line(world_.clock.now(), name_, "has stopped");
    end_process(/*refused_to_start=*/false);
  } else {
    schedule_tick();
  }
}

void node::log_status() {
  const auto own = process_->replica->basic_status();
  auto status =
      fmt::format("{} {}{}{}{}{} {}", to_string(own.role), to_string(own.phase), own.accepts_changes ? " writable" : "",
                  own.is_stale ? " outdated" : "", own.is_partitioned ? " partitioned" : "",
                  own.awaits_bootstrap ? " new" : "", process_->replica->health(local_now()).status_message);
  if (process_->is_stopping || status == process_->logged_status) return;
  world_.log.line(world_.clock.now(), name_, "is {}", status);
  process_->logged_status = std::move(status);
}

void node::perform_effects() {
  process& proc = *process_;
  for (int round = 0;; ++round) {
    if (round > 10'000) {
      world_.observer.on_violation(fmt::format("{} produces effects endlessly", name_));
      return;
    }
    grid::replication::ready effects = proc.replica->poll_ready(local_now());
    if (effects.empty()) return;
    world_.observer.on_effects(index_, effects);
    for (auto& outgoing : effects.messages) {
      world_.log.line(world_.clock.now(), name_, "-> {} {}", world_.net.far_end(outgoing.to), brief(outgoing.content));
      send(outgoing.to, outgoing.content, outgoing.version);
    }
    for (auto& completion : effects.completions) {
      if (has_defect(sabotage::loses_completions) && world_.random.chance(1, 50)) continue;
      world_.observer.on_completion(index_, completion.id, completion.outcome);
    }
    for (const auto& event : effects.events) {
      world_.log.line(world_.clock.now(), name_, "!! {} {} {} {}", to_string(event.kind), event.replica, event.serial,
                      event.message);
      world_.observer.on_event(index_, event);
    }
    if (effects.search) begin_discovery(*effects.search);
    if (effects.arbiter_call) call_arbiter(*std::move(effects.arbiter_call));
    if (effects.tail) save_file(std::move(*effects.tail));
    if (effects.saves_database) save_file({.suggested_name = "backup", .content = {}});
    if (effects.persist) {
      begin_commit(std::move(*effects.persist));
      if (world_.settings.commit_blocks) return;
    }
  }
}

void node::schedule_tick() {
  process& proc = *process_;
  const instant deadline = proc.replica->next_deadline();
  if (deadline == instant_never) return;
  const duration local_wait = std::max(deadline - local_now(), duration::zero());
  // Convert the wait to the simulation's clock. Add a margin, so that the tick is a little late, like a real timer.
  const duration wait = local_wait - local_wait / 1'000'000 * proc.drift_ppm + local_wait / 200 + microseconds{20};
  const instant tick_time = world_.clock.now() + wait;
  if (tick_time >= proc.next_tick) return;
  proc.next_tick = tick_time;
  world_.clock.at(tick_time, [this, process_id = proc.id, tick_time] {
    if (!process_ || process_->id != process_id || process_->next_tick != tick_time) return;
    process_->next_tick = instant_never;
    post([this](process& running) { running.replica->handle_tick(local_now()); });
  });
}

void node::begin_commit(grid::replication::commit&& step) {
  process& proc = *process_;
  if (proc.is_committing) {
    world_.observer.on_violation(fmt::format("{} asks for a commit while one is under way", name_));
    return;
  }
  proc.is_committing = true;
  // With this deliberate defect, a commit becomes durable only when the next commit begins.
  if (has_defect(sabotage::answers_before_durable)) make_commit_durable();
  proc.committed_step = {step.operation, step.log_append, proc.replica->basic_status().phase};
  if (has_defect(sabotage::tears_commits)) proc.commit_to_tear = step;
  if (has_defect(sabotage::forgets_erasures)) {
    std::erase_if(step.rows, [](const grid::replication::row_write& row) { return !row.value; });
  }
  world_.log.line(
      world_.clock.now(), name_, "commits {} rows, {} changes{}", step.rows.size(), step.log_append.size(),
      step.operation == grid::replication::commit::kind::changes ? "" : " of a snapshot that replaces the database");
  world_.log.add_to_hash(step.meta);
  proc.commit_outcome = disk_.commit(std::move(step));
  if (!disk_.contract_violation().empty()) {
    world_.observer.on_violation(
        fmt::format("{} breaks the contract of its store: {}", name_, disk_.contract_violation()));
  }
  const duration commit_time = microseconds{20} + random_duration(world_.random, commit_time_max_);
  const bool answers_early = has_defect(sabotage::answers_before_durable);
  world_.clock.after(answers_early ? microseconds{10} : commit_time, [this, process_id = proc.id] {
    if (!process_ || process_->id != process_id) return;
    if (paused_) {
      process_->commit_ended_in_pause = true;
    } else {
      end_commit();
    }
  });
}

void node::make_commit_durable() {
  if (!disk_.unsettled()) return;
  disk_.settle();
  world_.observer.on_durable(index_, process_->committed_step);
}

void node::end_commit() {
  process& proc = *process_;
  const bool is_io_error = !*proc.commit_outcome && proc.commit_outcome->error().code == errc::io_error;
  // After an `io_error` the process ends, and `end_process` decides at random whether the commit has become durable.
  if (!is_io_error && !has_defect(sabotage::answers_before_durable)) make_commit_durable();
  if (!*proc.commit_outcome) {
    world_.log.line(world_.clock.now(), name_, "commit fails: {}", proc.commit_outcome->error().message);
  }
  proc.is_committing = false;
  const result<void> outcome = std::move(*proc.commit_outcome);
  proc.commit_outcome.reset();
  proc.replica->handle_committed(outcome, /*digest=*/std::nullopt, local_now());
  run_turn();
}

void node::save_file(grid::replication::save_tail&& tail) {
  process& proc = *process_;
  world_.log.line(world_.clock.now(), name_, "saves the file {}", tail.suggested_name);
  const bool is_full = disk_.current_fault() == disk::fault::full || (files_fail_ && world_.random.chance(1, 3));
  if (!is_full && !tail.content.empty() && !has_defect(sabotage::tail_is_not_written)) {
    files_[tail.suggested_name] = std::move(tail.content);
  }
  result<std::string> outcome = tail.suggested_name;
  if (is_full) outcome = fail(errc::storage_full, "the simulated disk is full");
  world_.clock.after(milliseconds{1} + random_duration(world_.random, milliseconds{400}),
                     [this, process_id = proc.id, outcome = std::move(outcome)]() mutable {
                       if (!process_ || process_->id != process_id) return;
                       post([this, saved = std::move(outcome)](process& running) {
                         running.replica->handle_tail_saved(saved, local_now());
                       });
                     });
}

void node::begin_discovery(const grid::replication::search_request& request) {
  process& proc = *process_;
  proc.is_discovering = true;
  proc.discovery_round = request.question.round;
  proc.awaited_peers.clear();
  std::set<node_index> targets;
  // A process that knows the Ice locator can find all replicas. Otherwise it asks only those that it has met before.
  if (options_.role == grid::replication::role::slave || options_.copy_from || world_.settings.masters_know_locator) {
    for (node_index other = 0; other < world_.settings.nodes; ++other) targets.insert(other);
  }
  for (const auto& info : request.known_replicas) {
    if (const auto target = node_of_endpoints(info.report)) targets.insert(*target);
  }
  targets.erase(index_);
  for (const node_index other : targets) {
    const auto existing = proc.outgoing_connections.find(other);
    peer_id connection;
    if (existing != proc.outgoing_connections.end() && world_.net.is_open(existing->second) &&
        !proc.gone_peers.contains(existing->second) && !proc.random.chance(1, 8)) {
      connection = existing->second;
    } else {
      connection = world_.net.connect(index_, other);
      proc.outgoing_connections[other] = connection;
    }
    proc.awaited_peers.insert(connection);
    world_.log.line(world_.clock.now(), name_, "-> {} {}", other, brief(request.question));
    send(connection, request.question, grid::replication::handshake_version);
  }
  // If there is no replica to ask, no answer will end the discovery. End it after a delay, as the real program does.
  world_.clock.after(microseconds{50}, [this, process_id = proc.id] {
    if (process_ && process_->id == process_id) try_end_discovery();
  });
}

void node::handle_discovery_answer(peer_id peer, std::uint64_t round) {
  process& proc = *process_;
  if (proc.is_discovering && proc.discovery_round == round && proc.awaited_peers.erase(peer) != 0) try_end_discovery();
}

void node::try_end_discovery() {
  process& proc = *process_;
  if (!proc.is_discovering || !proc.awaited_peers.empty() || !world_.settings.reports_discovery_complete) return;
  proc.is_discovering = false;
  post([this, round = proc.discovery_round](process& running) {
    running.replica->handle_search(round, grid::replication::search_events::complete{}, local_now());
  });
}

}  // namespace muster::sim::replicas
