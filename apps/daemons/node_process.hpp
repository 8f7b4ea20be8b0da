#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "apps/daemons/agent_process.hpp"
#include "apps/daemons/daemon.hpp"
#include "apps/daemons/inspector.hpp"
#include "apps/daemons/node_command_line.hpp"
#include "apps/daemons/node_driver.hpp"
#include "apps/daemons/registry_process.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::apps {

/// The daemon `muster node`. It can also run a registry replica in the same process. This collocated registry has its
/// own communicator and threads, and the node reaches it like any other replica. The registry starts before the node
/// and stops after it, so that servers can register their endpoints. In an agent, or if the replica has lost its
/// database, the node may start without waiting for a registry that is slow to become ready. An agent in this process
/// also starts before the node and stops after it.
class node_process final : public daemon_process {
 public:
  node_process(grid::daemon::node_settings settings, config::property_map properties,
               std::optional<deploy_request> deploy, event_log& log, lifetime& process_lifetime);
  ~node_process() override;

  /// Sets the function that builds the startup banner. The banner is printed once the daemon serves, or has waited a
  /// few seconds for a replica.
  void set_greeting(std::function<std::string(const first_contact&)> write) { greeting_ = std::move(write); }
  /// Sets a callback that runs every few seconds while the machine has lost the agent's address (see `machine_watch`).
  /// Call it before `open`.
  void on_address_lost(std::function<void()> react) { on_address_lost_ = std::move(react); }
  /// Makes `open` store the node's name in the data directory (machine_name.hpp).
  void remember_name() noexcept { remembers_name_ = true; }
  void make_stop_interactive() noexcept { driver_.make_stop_interactive(); }
  [[nodiscard]] result<void> check() override;
  void inherit(grid::daemon::passed_sockets&& sockets) override { inherited_ = std::move(sockets); }
  [[nodiscard]] result<void> open(std::function<void()> on_ready) override;
  /// Blocks until the node has installed its servers and carried out `--deploy`, or until the daemon is asked to end.
  void start() override;
  [[nodiscard]] grid::daemon::passed_sockets hand_over() override;
  [[nodiscard]] event_log& log() override { return log_; }

 private:
  /// Creates the Ice communicator, and loads the mapping of user accounts.
  [[nodiscard]] result<void> open_communicator();
  /// Fills `users_`, which maps the user in a server's descriptor to the operating system account that runs the server.
  [[nodiscard]] result<void> read_accounts();
  /// Returns the collocated registry's locator, and makes it the default locator if none is configured.
  [[nodiscard]] std::shared_ptr<Ice::LocatorPrx> use_collocated_locator();
  /// Deploys the application file given with `--deploy`. Retries while no master is reachable or the update lock is
  /// taken. Any other failure is only logged, because the node's other applications must keep running.
  void deploy();
  [[nodiscard]] result<void> open_local_locator(grid::daemon::passed_sockets& inherited);
  void start_local_locator();
  [[nodiscard]] result<void> check_replica_disk() const;
  [[nodiscard]] result<void> open_registry();
  [[nodiscard]] result<void> open_agent(grid::daemon::passed_sockets inherited);
  void start_driver(const std::shared_ptr<Ice::LocatorPrx>& collocated_locator);
  /// Waits, for a limited time, until the grid's first admin token is stored, because a script may use it as soon as
  /// the daemon is ready.
  void await_first_token();
  /// Returns the warning about the certificate, if any. Any thread may call it.
  [[nodiscard]] grid::daemon::own_program::running_certificate describe_certificate() const;
  /// Runs one step of a shutdown, which may hang in a file system. After `timeout` it abandons the step and returns
  /// false. The step's thread then still uses this object, so the process must exit or exec without destroying it.
  bool close_within(duration timeout, std::string_view part, std::function<void()> step);
  void greet();
  void print_ready_lines();
  void notify_ready();

  const grid::daemon::node_settings settings_;
  const config::property_map properties_;
  const std::optional<deploy_request> deploy_;
  inspector inspector_;
  event_log& log_{inspector_.log()};
  lifetime& lifetime_;
  net::own_certificate certificate_;
  std::function<void()> on_ready_;
  std::function<void()> on_address_lost_;
  bool remembers_name_{false};
  bool has_printed_ready_{false};
  std::function<std::string(const first_contact&)> greeting_;
  grid::daemon::passed_sockets inherited_;
  grid::daemon::passed_sockets handed_over_;
  bool has_abandoned_step_{false};
  os::thread_group closing_threads_{"closing"};

  lifetime::milestone registry_ready_;
  std::unique_ptr<registry_process> registry_;
  std::unique_ptr<grid::local_locator::server> locator_;
  node_driver driver_;
  std::optional<agent_process> agent_;
  Ice::CommunicatorPtr communicator_;
  grid::ice::server_calls::accounts users_;
  /// Runs the timer that makes the agent exit and retry its replica. Set only if the replica's disk failed at startup.
  std::optional<os::strand> replica_retry_;
};

/// Before a reload: fails if a new process would refuse this configuration.
[[nodiscard]] result<void> check_node_configuration(const configuration& next,
                                                    const grid::daemon::start_options& start);

}  // namespace muster::apps
