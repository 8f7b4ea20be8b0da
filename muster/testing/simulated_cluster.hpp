#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/test_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/test_transport.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/testing/process_executor.hpp"

namespace muster::testing {

/// One process of a `simulated_cluster`. A restart creates a new object; the old object lives as long as the cluster.
struct simulated_node {
  simulated_node(std::string node_name, std::shared_ptr<sim::process_executor> runs_on)
      : name{std::move(node_name)}, executor{std::move(runs_on)}, system{name, {.runs_on = executor, .log = &log}} {}

  /// Lets a test use this node where a program uses its `muster::node`, such as to make a singleton, entities or a
  /// topic. Starts the receptionist unless it runs already.
  operator service_host() { return {system, cluster}; }  // NOLINT(google-explicit-constructor): stands in for a node

  const std::string name;  ///< also the node's network address
  recording_log log;
  const std::shared_ptr<sim::process_executor> executor;
  actor_system system;
  std::shared_ptr<muster::cluster::node> cluster;  ///< the result of `cluster::join`
};

struct simulation_options {
  std::uint64_t seed{1};  ///< the random seed, which determines the delays of all turns and frames
  /// The options of each node. `name` is ignored. By default the seeds are the nodes that the cluster begins with.
  cluster::options nodes{};
};

/// A cluster for tests. It runs real actor systems and nodes on the caller's thread, in virtual time and over an
/// in-memory network. Actors run only inside `advance`, `run_until`, `ask`, `wait_for` and the destructor, and while a
/// node's actor system waits, as in its shutdown. Passing an unknown node name throws `refused`. See
/// docs/guide/actors.md.
class simulated_cluster {
 public:
  /// Does what the program's `main` does after `cluster::join`. It is called at each start of a node.
  using program = std::function<void(simulated_node&)>;

  /// Starts one node for each name. The first node counts as the oldest.
  simulated_cluster(const std::vector<std::string>& names, program on_start, simulation_options options = {});
  simulated_cluster(const simulated_cluster&) = delete;
  simulated_cluster& operator=(const simulated_cluster&) = delete;
  /// Shuts down all actors, even those of killed nodes. Objects that the actors use must still exist.
  ~simulated_cluster();

  /// The latest process with this name.
  [[nodiscard]] simulated_node& operator[](std::string_view name);

  void advance(any_duration period);
  /// Runs the cluster until `done` returns true. Returns false if that has not happened within `timeout`.
  [[nodiscard]] bool run_until(const std::function<bool()>& done, any_duration timeout);
  /// Sends an ask from the node `from`, and runs the cluster until the ask completes. `target` must be a ref of that
  /// node's actor system.
  template <typename Target, actor_kernel::askable Request>
  [[nodiscard]] auto ask(std::string_view from, const actor_ref<Target>& target, Request request,
                         any_duration timeout = default_ask_timeout) {
    return wait_for((*this)[from].system.ask(target, std::move(request), timeout), timeout);
  }
  /// Runs until the future of an ask is ready, such as that of `service(key).ask(request)`.
  template <typename Reply>
  [[nodiscard]] result<Reply> wait_for(std::future<result<Reply>> answer,
                                       any_duration timeout = 2 * default_ask_timeout) {
    const auto has_ended = [&] { return answer.wait_for(duration{0}) == std::future_status::ready; };
    if (run_until(has_ended, timeout)) return answer.get();
    return fail(errc::timed_out,
                "the ask has not completed in time; check whether the asking node is paused or killed");
  }

  /// Starts a node with a new name.
  void add(const std::string& name);
  /// Starts a guest with a new name.
  void add_guest(const std::string& name);
  /// Simulates `kill -9`: the node's actors stop running without `on_stop`, and its peers see their connections break.
  void kill(std::string_view name);
  /// Kills the node if it still runs, and starts a new process with its name.
  void restart(std::string_view name);
  /// Simulates SIGSTOP, followed by SIGCONT after `length`.
  void pause(std::string_view name, any_duration length) { (*this)[name].executor->pause(length); }
  /// Silently drops all frames between these nodes and the others that exist now.
  void partition(const std::vector<std::string>& side);
  /// Ends all partitions.
  void heal() { network_.heal_all(); }
  /// The in-memory network. Use it to inject other faults, such as lost frames or one broken link.
  [[nodiscard]] cluster::testing::memory_network& network() noexcept { return network_; }

 private:
  simulated_cluster(std::in_place_t, program on_start, simulation_options options);
  void start(const std::string& name);

  const program on_start_;
  cluster::options node_options_;
  std::set<std::string> guests_;
  prng random_;
  sim::scheduler clock_;
  cluster::testing::memory_network network_;
  // The executors must outlive all nodes, because each node's destructor runs events, which may use any executor.
  std::vector<std::shared_ptr<sim::process_executor>> executors_;
  std::deque<simulated_node> nodes_;  // oldest first
};

}  // namespace muster::testing
