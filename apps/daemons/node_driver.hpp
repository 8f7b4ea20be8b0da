#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "apps/daemons/daemon.hpp"
#include "apps/daemons/first_contact.hpp"
#include "apps/daemons/inspector.hpp"
#include "muster/grid/daemon/revocation_gate.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"
#include "muster/grid/ice/nodes/replica_connector.hpp"
#include "muster/grid/ice/nodes/replica_search.hpp"
#include "muster/grid/ice/nodes/server_calls.hpp"
#include "muster/grid/local_locator/server.hpp"
#include "muster/grid/node/node.hpp"
#include "muster/grid/node/processes/server_host.hpp"
#include "muster/grid/node/recovered_state.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"
#include "muster/grid/registry/probes/condition_watch.hpp"
#include "muster/os/strand.hpp"

namespace muster::apps {

/// Runs the core, a node's state machine (`grid::node::node`), on a strand, and connects it to the operating system and
/// to Ice. The main thread opens, starts and stops the driver. The agent, the local locator and a collocated replica
/// also call it from their own threads. The driver must outlive the communicator.
class node_driver {
 public:
  node_driver(const grid::daemon::node_settings& settings, inspector& inspections, lifetime& process_lifetime);

  /// Locks the data directory.
  [[nodiscard]] result<void> open();
  /// Makes the node's servers use this locator. Call it before `start`. The locator must stay valid until the driver
  /// has stopped.
  void use_local_locator(grid::local_locator::server& locator) noexcept { local_locator_ = &locator; }
  /// Starts the node. The communicator must have a default locator. The node's servers use it too, unless there is a
  /// local locator. `collocated_locator` is the locator of a registry that runs in this process, or null.
  void start(const Ice::CommunicatorPtr& communicator, const std::shared_ptr<Ice::LocatorPrx>& collocated_locator,
             grid::ice::server_calls::accounts users,
             std::function<grid::node::protocol::certificate_warning()> certificate_warning);
  /// The callbacks through which the node informs its agent. They run on the strand, and must not block.
  struct agent_inputs {
    std::function<void(grid::node::protocol::session_event)> session;
    std::function<void(bool)> drained;
    std::function<void(std::vector<grid::node::protocol::server_status>)> servers;
  };
  /// Connects the node to the agent in this process. Call it before `start`.
  void share_with_agent(agent_inputs inputs) { agent_ = std::move(inputs); }
  /// Whether the state files that `open` read mark the node as drained.
  [[nodiscard]] bool was_drained() const { return host_->files().was_drained; }
  /// The revocations that `open` read from the disk.
  [[nodiscard]] const grid::trust::revocations& stored_revocations() const { return found_.revoked; }
  /// Returns the node's current view of its grid, which is never null. Any thread may call it.
  [[nodiscard]] std::shared_ptr<const grid::node::grid_view> view() const { return view_.load(); }
  /// The faults of this machine's disk and certificate, and why its connections to the replicas fail. Any thread may
  /// call it.
  [[nodiscard]] std::vector<std::string> own_problems();
  /// Returns the state of the connections to the replicas. Call it on the thread that calls `start`.
  [[nodiscard]] first_contact contact();
  [[nodiscard]] uuid database() const { return view()->database; }
  /// Returns the tools with which the agent starts processes. Call it after `open`.
  [[nodiscard]] grid::node::processes::process_tools process_tools() { return host_->tools(); }
  /// Let the agent send on, or close, one of the node's sessions with a replica. Any thread may call these two
  /// functions.
  void send_for_agent(grid::node::protocol::link_id link, const bytes& content);
  void close_for_agent(grid::node::protocol::link_id link);
  /// Adds a locator at which to search for replicas. Call it after `start`.
  void add_locator(const std::shared_ptr<Ice::ObjectPrx>& locator) {
    search_->add(locator, grid::node::found_by::referral);
  }
  void add_collocated_locator(const std::shared_ptr<Ice::ObjectPrx>& locator) { search_->add_collocated(locator); }
  /// Whether the node's stored state lists some replicas, and has a locator for each of them. Call it after `open`.
  [[nodiscard]] bool has_stored_locators() const;
  /// Gives the local locator access to the node's state machine. Call it after `start`.
  [[nodiscard]] grid::local_locator::node_access access();
  /// The locators of the replicas with which the node has sessions. Only the local locator calls it.
  [[nodiscard]] std::vector<std::shared_ptr<Ice::LocatorPrx>> replica_locators(std::string_view preferred);
  /// Returns a callback that moves the node to another grid when the replica in this process switches databases. It
  /// takes the old and the new database id. Any thread may call it while the driver exists.
  [[nodiscard]] std::function<void(uuid, uuid)> grid_changer();
  /// Stops the node and its servers, and blocks until each server has stopped or is stuck.
  void stop() { end_with(&grid::node::node::handle_stop); }
  /// Makes a slow `stop` print a notice on standard error, and kill the servers at a second Ctrl-C.
  void make_stop_interactive() noexcept { is_stop_interactive_ = true; }
  /// Stops the node but leaves its servers running. A later `stop` does nothing.
  void hand_over() { end_with(&grid::node::node::handle_reload); }
  /// Waits for the file and process operations that are still queued, which may hang. Call it after `stop` or
  /// `hand_over`.
  void finish_jobs() {
    if (host_) host_->stop();
  }

  /// Reached when the node has installed the servers that the registry has assigned to it.
  [[nodiscard]] const lifetime::milestone& servers_installed() const noexcept { return servers_installed_; }

 private:
  /// Returns a callback that any thread may call. `handle` points to a member function of the node's state machine. The
  /// callback makes the strand call that function with the callback's arguments and the current time.
  template <typename Handle>
  auto input_callback(Handle handle);
  [[nodiscard]] grid::node::options core_options(const Ice::CommunicatorPtr& communicator) const;
  [[nodiscard]] result<void> recall();
  /// Makes the node also try the replicas in its stored state, because the configured ones may be down or may have lost
  /// their data.
  void add_known_locators(const Ice::CommunicatorPtr& communicator);
  void apply_effects();
  void keep_measuring();
  void serve_local_locator(grid::node::ready& effects);
  void end_with(void (grid::node::node::*last_input)(instant));
  void await_stop_interactively(const std::future<void>& stopped);
  using call_answer = grid::ice::server_calls::answer_callback;
  void perform(const grid::node::remote_call& call);
  void perform(const grid::node::check_port& call, const call_answer& finish);
  void perform(const grid::node::read_error_output& call, const call_answer& finish);
  void perform(const auto& call, const call_answer& finish) { calls_->perform(call, finish); }
  void perform(grid::node::host_action action);
  void inspect(const grid::node::inspection_job& job);

  const grid::daemon::node_settings& settings_;
  inspector& inspector_;
  event_log& log_{inspector_.log()};
  lifetime& lifetime_;
  lifetime::milestone servers_installed_;
  std::promise<void> stopped_;
  bool is_stop_interactive_{false};
  std::optional<agent_inputs> agent_;

  grid::local_locator::server* local_locator_{nullptr};
  std::map<std::uint64_t, std::function<void(const result<void>&)>> local_requests_;
  std::uint64_t last_local_request_{0};
  instant next_locator_search_{};

  prng random_;
  grid::node::recovered_state found_;
  std::atomic<std::shared_ptr<const grid::node::grid_view>> view_{std::make_shared<const grid::node::grid_view>()};
  std::optional<grid::node::node> core_;
  /// Inputs that arrive before the node's state machine exists, such as the exit of a server that the previous node
  /// process started.
  std::vector<task> early_inputs_;
  /// Rejects revoked certificates; set only if Muster.Tls.RequireRoles is on.
  std::optional<grid::daemon::revocation_gate> gate_;
  std::optional<grid::ice::replica_connector> links_;
  std::optional<grid::ice::replica_search> search_;
  std::optional<grid::ice::server_calls> calls_;
  os::strand strand_{{.name = "node"}};
  std::unique_ptr<grid::node::processes::server_host> host_;
  grid::registry::probes::check_runner checks_;
  /// Set once `search_` exists, so that other threads may use it.
  std::atomic<std::shared_ptr<const grid::node::protocol::daemon_condition>> last_condition_;
  std::optional<grid::registry::probes::condition_watch> condition_;
};

}  // namespace muster::apps
