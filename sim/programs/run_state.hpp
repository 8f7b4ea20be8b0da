#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/cluster/node.hpp"
#include "muster/testing/process_executor.hpp"
#include "sim/trace.hpp"

/// Runs whole programs in virtual time, with real actor systems and nodes on an in-memory network. Each simulation that
/// uses this namespace, such as sim/routing, supplies a `workload`.
namespace muster::sim::programs {

/// One process of a program, from its start to its end. The object exists until the end of the run.
struct process {
  enum class lifecycle : std::uint8_t {
    running,
    stopping,  ///< it shuts down gracefully, or has done so
    killed,    ///< it is partitioned from the network; its actors still shut down, but checkers must ignore them
  };

  char place{'A'};   ///< which of the nodes it is, from 'A' on
  std::string name;  ///< also its address: "A", or "A2" for the first replacement of a machine
  lifecycle state{lifecycle::running};
  bool is_host{false};      ///< it has offered to run singletons and entities
  bool knows_hosts{false};  ///< it has a handle for them, and so remembers their hosts
  instant listed_from{};    ///< when the agents of other machines learn of it
  std::shared_ptr<process_executor> executor;
  std::unique_ptr<event_log> log;
  std::unique_ptr<actor_system> system;
  std::shared_ptr<cluster::node> node;
};

/// The settings, state and result of one simulation run.
struct run_state {
  prng random;
  trace log;
  std::size_t node_count{0};
  bool keeps_majority{false};    ///< the value of the nodes' option `keep_majority`
  bool counts_hosts{false};      ///< the workload relies on the majority of its hosts, without the option or an arbiter
  bool rejoins{false};           ///< the value of the nodes' option `rejoin`; without it the fleet joins them again
  bool has_pods{false};          ///< the seeds are DNS names, and a machine's replacement has a new name and address
  bool has_listed_seeds{false};  ///< the only seed is a service, whose instances an agent lists
  bool pauses_stop_clocks{false};     ///< a deliberate defect: the clock of a paused process stands still
  bool restarts_alone{false};         ///< a deliberate defect: a seed restarts while it is cut off from all others
  duration arbiter_lease{0};          ///< 0 without an arbiter
  std::uint64_t bytes_per_second{0};  ///< of each line between two nodes; 0: no limit
  scheduler clock{};
  std::deque<process> processes{};
  /// For each fault: when it began, and when the cluster had recovered. A graceful restart is not a fault.
  std::vector<std::pair<instant, instant>> faults{};
  std::uint64_t work_done{0};  ///< how many messages the workload's actors have handled
  std::string violation{};     ///< describes the first check that failed; empty if none has

  [[nodiscard]] bool has_arbiter() const noexcept { return arbiter_lease != duration{0}; }
  /// Sometimes makes a message so large that it travels in pieces, and others pass it.
  [[nodiscard]] std::string random_padding() { return std::string(random.chance(1, 8) ? 40'000 : 0, 'x'); }
  [[nodiscard]] bool is_fault_free(instant from, instant to) const {
    return std::ranges::none_of(faults, [&](const auto& fault) { return fault.first <= to && from <= fault.second; });
  }
  template <typename... Args>
  void report_violation(fmt::format_string<Args...> format, Args&&... args) {
    if (violation.empty()) violation = fmt::format(format, std::forward<Args>(args)...);
  }
};

/// Defines the actions of the programs, and checks their results. A workload outlives all actors.
class workload {
 public:
  workload() = default;
  workload(const workload&) = delete;
  workload& operator=(const workload&) = delete;
  virtual ~workload() = default;

  [[nodiscard]] virtual std::vector<std::string> roles_of(const process&) const { return {}; }
  /// Called once for each process, right after the process first calls `cluster::join`.
  virtual void start(process& started) = 0;
  /// Makes the running process `host` perform one random action.
  virtual void act(process& host) = 0;
  /// Sends test messages. Called for each running process, whenever the cluster has recovered from a fault.
  virtual void probe(process& from) = 0;
  /// Called two seconds after the last calls of `probe`.
  virtual void check_at_end() = 0;

  // Only for a workload that sets `run_state::arbiter_lease`.
  [[nodiscard]] virtual std::shared_ptr<arbiter::port> arbiter_of(const process&) { return nullptr; }
  virtual void disturb_arbiter(duration /*length*/) {}

  /// Called during a lasting fault, after calls of `probe`. Checks that some part of the cluster does all the work.
  virtual void check_served_since(instant /*start*/) {}
};

}  // namespace muster::sim::programs
