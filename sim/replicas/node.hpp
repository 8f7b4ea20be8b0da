#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/replica.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/replicas/arbiter.hpp"
#include "sim/replicas/disk.hpp"
#include "sim/replicas/faulty_machine.hpp"
#include "sim/replicas/network.hpp"
#include "sim/replicas/scenario.hpp"
#include "sim/trace.hpp"

namespace muster::sim::replicas {

using grid::replication::ticket;

/// An operator's command to a running replica.
struct command {
  enum class kind : std::uint8_t { promote, rejoin, bootstrap, pause, resume };

  kind verb{};
  std::string subject{};  ///< the replica to promote or to rejoin
  bool force{false};
};

/// The options with which the simulated operator starts a replica process.
struct start_options {
  grid::replication::role role{grid::replication::role::slave};
  bool force{false};
  std::optional<std::string> copy_from;  ///< --initdb-from-replica: the replica whose database is copied
};

/// A commit that has just become durable on one machine's disk.
struct durable_step {
  grid::replication::commit::kind operation{grid::replication::commit::kind::changes};
  std::vector<grid::replication::log_entry> appended;
  grid::replication::phase begun_in{grid::replication::phase::asking};  ///< the replica's phase when the commit began
};

/// Receives all events of the nodes.
class node_observer {
 public:
  virtual ~node_observer() = default;
  virtual void on_started(node_index index) = 0;
  virtual void on_durable(node_index index, const durable_step& step) = 0;
  /// Gets the result of one `replica::poll_ready`, before `on_completion` and `on_event` get its parts.
  virtual void on_effects(node_index index, const grid::replication::ready& effects) = 0;
  virtual void on_completion(node_index index, ticket id, const result<grid::lineage::serial>& outcome) = 0;
  virtual void on_event(node_index index, const grid::replication::event& event) = 0;
  virtual void on_resumed(node_index index) = 0;
  /// Called after each *turn*, in which the process handles its waiting inputs and performs all their effects.
  virtual void on_turn(node_index index) = 0;
  /// The process has ended. `refused_to_start` is true if it exited because its replica was in phase `start_refused`.
  virtual void on_ended(node_index index, bool refused_to_start) = 0;
  /// The node has detected a bug, such as an unreadable message.
  virtual void on_violation(std::string message) = 0;
};

/// The parts of a run that all machines share.
struct world {
  const scenario& settings;
  sabotage defect;
  scheduler& clock;
  network& net;
  trace& log;
  prng& random;
  node_observer& observer;
  simulated_arbiter& arbiter;
};

/// One machine: a disk with the database, some other files, and at most one replica process. The node calls its
/// `replica` in the same way as the real registry does. The process has its own clock, which starts at a random time
/// and runs slightly too fast or too slow.
class node {
 public:
  node(node_index index, world& environment);
  ~node();
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] node_index index() const noexcept { return index_; }
  [[nodiscard]] bool is_running() const noexcept { return process_ != nullptr; }
  [[nodiscard]] bool is_paused() const noexcept { return paused_; }
  [[nodiscard]] const start_options& options() const noexcept { return options_; }
  /// Null while no process runs.
  [[nodiscard]] const grid::replication::replica* replica() const noexcept;
  [[nodiscard]] const grid::catalog::state& published() const;
  [[nodiscard]] const disk& storage() const noexcept { return disk_; }
  [[nodiscard]] disk& storage() noexcept { return disk_; }
  /// Each file holds a *diverged tail*: the replica's last changes, which it dropped because the master lacks them.
  [[nodiscard]] const std::map<std::string, bytes>& files() const noexcept { return files_; }

  void start(const start_options& options);
  /// Ends the process abruptly, like kill -9 or a power failure.
  void kill();
  /// Shuts the process down cleanly.
  void stop();
  void pause();
  void resume();
  /// The maximum duration of a commit.
  [[nodiscard]] duration commit_time_max() const noexcept { return commit_time_max_; }
  void set_commit_time_max(duration limit) noexcept { commit_time_max_ = limit; }
  /// Counts the calls of `change_endpoints`.
  [[nodiscard]] std::uint64_t endpoints_version() const noexcept { return endpoints_version_; }
  /// If `fails` is true, about one in three attempts to write one of the `files` fails.
  void set_files_fail(bool fails) noexcept { files_fail_ = fails; }
  /// Makes the state machine refuse the next change.
  void set_next_stage_fails(bool fails);
  void change_endpoints();
  void execute(ticket id, const command& issued);
  /// How the arbiter's record would list this machine's disk.
  [[nodiscard]] grid::replication::listed_replica listing() const;
  /// Ends `scenario::has_hasty_processes` for this machine, if need be by a kill.
  void repair_clock();

  void propose(ticket id, bytes change);
  /// Completes `id` once every earlier proposal is refused or held by every active slave (`replica::handle_barrier`).
  void barrier(ticket id);
  void deliver(peer_id from, bytes content);
  void peer_gone(peer_id peer);

 private:
  struct process;

  [[nodiscard]] instant local_now() const;
  /// Runs `action` in the next turn of the process. A pause or a blocking commit delays that turn.
  void post(std::function<void(process&)> action);
  void run_turn();
  void perform_effects();
  void schedule_tick();
  void begin_commit(grid::replication::commit&& step);
  void end_commit();
  void make_commit_durable();
  void call_arbiter(arbiter::request request);
  void save_file(grid::replication::save_tail&& tail);
  /// Logs what the replica tells its driver about itself, if that has changed.
  void log_status();
  void begin_discovery(const grid::replication::search_request& request);
  void handle_discovery_answer(peer_id peer, std::uint64_t round);
  void try_end_discovery();
  void handle_message(peer_id from, grid::replication::message message);
  void send(peer_id to, const grid::replication::message& message, std::uint8_t version);
  void end_process(bool refused_to_start);
  [[nodiscard]] bool has_defect(sabotage defect) const noexcept { return world_.defect == defect; }
  /// True if the run's deliberate defect (`world::defect`) drops this message before the replica sees it.
  [[nodiscard]] bool intercept(peer_id from, const grid::replication::message& message);

  node_index index_;
  std::string name_;
  world& world_;
  disk disk_;
  std::map<std::string, bytes> files_;
  start_options options_;
  bool paused_{false};
  bool files_fail_{false};
  bool is_hasty_{world_.settings.has_hasty_processes && world_.random.chance(1, 2)};
  duration commit_time_max_;
  std::uint64_t last_process_id_{0};
  std::uint64_t endpoints_version_{0};
  std::unique_ptr<process> process_;
};

/// Returns fake endpoints, which only encode `index` and `version`. `node_of_endpoints` extracts the index.
[[nodiscard]] bytes endpoints_of(node_index index, std::uint64_t version);
[[nodiscard]] std::optional<node_index> node_of_endpoints(byte_view endpoints);

/// Describes a message in one line, for the trace.
[[nodiscard]] std::string brief(const grid::replication::message& message);

}  // namespace muster::sim::replicas
