#pragma once

#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "sim/whole_grid/agent_process.hpp"

namespace muster::sim::whole_grid {

/// A machine with its disk, its programs and its *daemon*: `muster agent`, which has a replica on a server. A service
/// manager starts the daemon at each boot, and again after a failure.
class machine {
 public:
  class observer {
   public:
    virtual ~observer() = default;
    virtual void on_started(const machine& where, const std::string& id, version number) = 0;
    virtual void on_signalled(const machine& where, const std::string& id, version number) = 0;
    /// The replica has had a turn.
    virtual void on_published(machine& where) = 0;
  };

  machine(run_state& run, network& net, replicas::simulated_arbiter& arbiter, node_index index,
          std::vector<node_index> locator, observer& watcher);

  void boot();
  void lose_power();
  /// Starts a daemon that was stopped, and keeps restarting it with these options until its replica serves.
  void start(start_options once = {});
  /// The daemon stops its programs and ends. It stays down, also over a boot, until `start`.
  void stop();
  void reload();
  void kill();

  [[nodiscard]] node_index index() const noexcept { return around_.machine; }
  [[nodiscard]] std::string name() const { return std::string{machine_names.at(index())}; }
  [[nodiscard]] bool has_power() const noexcept { return has_power_; }
  /// The operator wants the daemon to run.
  [[nodiscard]] bool is_enabled() const noexcept { return is_enabled_; }
  [[nodiscard]] bool has_daemon() const noexcept { return agent_ || replica_; }
  [[nodiscard]] instant launched_at() const noexcept { return launched_at_; }
  /// Why the daemon has last ended by itself. Empty once it has served again.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  /// Null while that part does not run.
  [[nodiscard]] const agent_process* agent() const noexcept { return agent_.get(); }
  [[nodiscard]] replica_process* replica() const noexcept { return replica_.get(); }
  [[nodiscard]] std::shared_ptr<const grid::registry::published_state> state() const;

  whole_grid::disk disk;
  whole_grid::host host;
  std::string replica_name;
  config::property_map properties;   ///< see `surroundings`; a change takes effect at the next start
  bool is_retired{false};            ///< it never boots again
  std::optional<database> snapshot;  ///< of its disk, from before the faults

 private:
  void launch();
  void launch_later(duration delay);
  void end_daemon();
  void handle_agent_end(const std::string& reason);
  void handle_failure(const std::string& reason);
  void handle_published();

  run_state& run_;
  observer& observer_;
  machine_log log_;
  const std::vector<node_index> locator_;
  instant booted_at_{};
  replicas::simulated_arbiter other_record_{machine_names.size(), replicas::sabotage::none, run_.clock, run_.random,
                                            run_.log};
  const surroundings around_;
  bool has_power_{false};
  bool is_enabled_;
  duration restart_delay_{};  ///< after the end that is under way
  start_options options_;
  std::string failure_;
  instant launched_at_{};
  std::uint64_t launches_{0};  ///< also counts the ends, so that a timer can tell that its daemon has gone
  std::unique_ptr<agent_process> agent_;
  std::unique_ptr<replica_process> replica_;
  std::vector<std::unique_ptr<replica_process>> ended_replicas_;  ///< they may still be blocked
};

/// The machines, and what connects them.
struct site {
  run_state& run;
  network net{run};
  replicas::simulated_arbiter arbiter{machine_names.size(), replicas::sabotage::none, run.clock, run.random, run.log};
  std::deque<machine> machines{};
  std::vector<machine*> all{};
  bool joins_all_servers{false};  ///< otherwise `--join` names only the first server

  [[nodiscard]] std::span<machine* const> servers() const { return agents().first(server_count); }
  [[nodiscard]] std::span<machine* const> agents() const { return std::span{all}.first(agent_count); }
  /// The server that a replica with this state follows; null if there is none.
  [[nodiscard]] machine* master_of(const grid::registry::published_state& state) const;
  [[nodiscard]] machine& any_server() { return machines[run.random.below(server_count)]; }
  [[nodiscard]] machine& any_agent() { return machines[run.random.below(agent_count)]; }
};

}  // namespace muster::sim::whole_grid
