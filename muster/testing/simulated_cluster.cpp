#include "muster/testing/simulated_cluster.hpp"

#include <algorithm>

#include "muster/testing/attach.hpp"

namespace muster::testing {

simulated_cluster::simulated_cluster(std::in_place_t, program on_start, simulation_options options)
    : on_start_{std::move(on_start)},
      node_options_{std::move(options.nodes)},
      random_{options.seed},
      network_{std::make_shared<sim::process_executor>(clock_, /*seed=*/0), random_()} {}

// This constructor delegates to another, so that the destructor runs if the program throws.
simulated_cluster::simulated_cluster(const std::vector<std::string>& names, program on_start,
                                     simulation_options options)
    : simulated_cluster{std::in_place, std::move(on_start), std::move(options)} {
  node_options_.name.clear();
  if (node_options_.cluster.empty()) node_options_.cluster = "test";
  if (node_options_.seeds.empty()) node_options_.seeds = names;
  for (const std::string& name : names) add(name);
}

simulated_cluster::~simulated_cluster() {
  for (simulated_node& node : nodes_) {
    network_.kill(node.name);
    node.executor->thaw();
    node.system.kernel()->discard_steps();
    node.system.begin_shutdown();
  }
  // Let all pauses end first. Otherwise a paused node's shutdown would time out and leak its actors.
  while (std::ranges::any_of(executors_, &sim::process_executor::is_paused) && clock_.run_one()) {
  }
}

simulated_node& simulated_cluster::operator[](std::string_view name) {
  const auto found = std::ranges::find(nodes_.rbegin(), nodes_.rend(), name, &simulated_node::name);
  if (found == nodes_.rend()) throw refused{{errc::not_found, fmt::format("the cluster has no node '{}'", name)}};
  return *found;
}

void simulated_cluster::advance(any_duration period) {
  (void)run_until([] { return false; }, period);
}

bool simulated_cluster::run_until(const std::function<bool()>& done, any_duration timeout) {
  const instant deadline = actor_kernel::deadline_after(clock_.now(), timeout);
  while (!done()) {
    if (!clock_.run_one_until(deadline)) return false;
  }
  return true;
}

void simulated_cluster::add(const std::string& name) {
  if (std::ranges::count(nodes_, name, &simulated_node::name) != 0) {
    throw refused{{errc::already_exists, fmt::format("the cluster already has a node '{}'", name)}};
  }
  start(name);
}

void simulated_cluster::add_guest(const std::string& name) {
  if (std::ranges::count(nodes_, name, &simulated_node::name) == 0) guests_.insert(name);
  add(name);
}

void simulated_cluster::start(const std::string& name) {
  if (auto names = message::check_message_names(); !names) throw refused{std::move(names).error()};
  executors_.push_back(std::make_shared<sim::process_executor>(clock_, random_()));
  simulated_node& node = nodes_.emplace_back(name, executors_.back());
  // A node's age comes from its wall clock. Add a millisecond for each node, so that nodes that start at the same
  // virtual time are ordered by age as they were added.
  const instant wall_clock = clock_.now() + std::chrono::milliseconds{nodes_.size()};
  node_options_.guest = guests_.contains(name);
  node.cluster = cluster::join(node.system, node_options_, sim::attach(network_, name, wall_clock, random_()));
  on_start_(node);
}

void simulated_cluster::kill(std::string_view name) {
  simulated_node& node = (*this)[name];
  node.executor->freeze();
  network_.kill(node.name);
}

void simulated_cluster::restart(std::string_view name) {
  kill(name);
  start(std::string{name});
}

void simulated_cluster::partition(const std::vector<std::string>& side) {
  for (const std::string& name : side) {
    const simulated_node& inside = (*this)[name];
    for (const simulated_node& other : nodes_) {
      if (std::ranges::count(side, other.name) == 0) network_.cut(inside.name, other.name);
    }
  }
}

}  // namespace muster::testing
