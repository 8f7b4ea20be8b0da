#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>
#include "muster/base/mutex.hpp"
#include "muster/grid/agent/check_guard.hpp"
#include "muster/grid/agent/script_checks.hpp"
#include "muster/grid/agent/service_store.hpp"
#include "muster/grid/agent/snapshot_file.hpp"
#include "muster/grid/agent/stored_addresses.hpp"
#include "muster/grid/daemon/settings/agent_settings.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"
#include "muster/grid/services/agents/agent.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::agent {

/// Runs the core, `services::agents::agent`, on a strand, and connects it to the disk, to the checker and to the node's
/// sessions. Any thread may call it, and only `open`, `announce_shutdown` and `stop` block. Callbacks run on the
/// strand, or in the caller's thread if the request is rejected at once, for example because the strand is overloaded
/// or has stopped. They must not block. An edit or a reload that has waited 10 s for the disk fails with
/// `outcome_unknown`.
class agent_driver {
 public:
  using edit_done = std::function<void(const result<void>&)>;
  /// Receives the response to a forwarded request: any stream events, and then one final answer. Returns false to
  /// cancel the stream.
  using call_sink = std::function<bool(result<services::agents::http_answer>)>;

  struct options {
    std::string name{};
    bool is_server{false};
    daemon::agent_settings settings{};
    std::filesystem::path directory{};
    std::vector<std::string> arbiter_endpoints{};  ///< the arbiter's URLs from this process's own configuration
    std::string script_user{};  ///< the user that runs script checks, written like `user` in a server's descriptor
  };
  struct ports {
    event_log& log;
    std::function<void(services::agents::link_id, const bytes&)> send;
    std::function<void(services::agents::link_id)> close;
    std::function<void()> on_snapshot;  ///< called when the result of `current` has changed
    node::processes::process_tools processes;
    std::function<uuid()> database;  ///< returns the id of the grid's database, to detect files of another grid
  };

  agent_driver(options settings, ports dependencies);
  agent_driver(const agent_driver&) = delete;
  agent_driver& operator=(const agent_driver&) = delete;
  ~agent_driver() { stop(); }

  /// Loads the stored state and the service definition files, and starts the agent. Call it first. If the node no
  /// longer belongs to a grid, the cached data of its former grid is discarded.
  [[nodiscard]] result<void> open();
  /// Notifies the replicas that the agent is shutting down. Returns when the message has been passed to `ports::send`.
  void announce_shutdown();
  /// Stops the agent, after finishing any disk write in progress. Callers that still wait get no answer.
  void stop(bool is_reload = false);

  /// Whether this process was started by a reload, and has taken over the previous process's cached service data.
  [[nodiscard]] bool has_resumed() const noexcept { return has_resumed_; }

  /// The `HOST:PORT` of the server agents that the agent knew before this start.
  [[nodiscard]] const std::vector<std::string>& former_servers() const noexcept { return found_addresses_.servers; }
  /// Returns the agent's latest data. Never null.
  [[nodiscard]] std::shared_ptr<const services::agents::agent_snapshot> current() const noexcept {
    return current_.load(std::memory_order_acquire);
  }

  void handle_session(services::agents::session_event happened);
  /// Reports whether the node is drained. It may be called before `open`.
  void handle_drained(bool is_drained);
  void handle_servers(std::vector<node::protocol::server_status> changed);
  void handle_address_lost(bool is_lost);
  /// Applies a caller's change to the services registered at this agent. Fails with `permission_denied` for a health
  /// check that the agent may not run, and with the errors of `agent::handle_edit`.
  void edit(catalog::service_edit wanted, bool is_from_own_machine, std::string token_hash, const edit_done& done);
  /// Reads the service definition files again. If one is invalid, nothing changes.
  void reload(const edit_done& done);
  /// Records that a caller reads a topic (usually a service name), so that the agent subscribes to it. Set `is_known`
  /// if the agent already has the topic's data, which makes repeated calls cheap.
  void want(const std::string& topic, bool is_known);
  /// Asks a replica to start an idle on-demand service. The request may be lost, so repeat it while a caller waits.
  void start_service(const services::wake_request& wanted);
  /// Assigns an id to an HTTP request, and forwards it to a replica. `sink` gets the answer.
  void call(services::agents::http_call request, const call_sink& sink);

 private:
  [[nodiscard]] check_guard current_guard() const;
  /// Wraps `done`, so that it is called with `outcome_unknown` if the disk hangs. A later outcome is then dropped.
  [[nodiscard]] edit_done with_deadline(const edit_done& done);
  void keep_marking_alive();
  void store_addresses(const services::agents::grid_facts& facts);
  void apply_effects();
  void start_probe(const services::probe& wanted);
  void start_script(const services::probe& wanted);
  void finish_probe(const services::probe& wanted, const services::probe_outcome& outcome);

  const options options_;
  const ports ports_;
  const node::processes::state_file addresses_file_{options_.directory / "grid", node::envelope::bare_form::text,
                                                    ports_.database};
  const stored_addresses found_addresses_{stored_addresses::load(addresses_file_, ports_.log)};
  std::atomic<std::shared_ptr<const services::agents::agent_snapshot>> current_{
      std::make_shared<const services::agents::agent_snapshot>()};
  snapshot_file snapshot_file_{{.path = options_.directory / "knowledge", .database = ports_.database},
                               [this] { return current(); },
                               ports_.log};
  bool has_resumed_{false};

  checked_mutex wants_mutex_;
  /// When each topic was last passed to `handle_want`.
  std::unordered_map<std::string, instant> wanted_at_ MUSTER_GUARDED_BY(wants_mutex_);
  instant wants_expire_at_ MUSTER_GUARDED_BY(wants_mutex_){};

  // The following members are used only on `strand_`.
  std::optional<services::agents::agent> core_;
  std::map<services::agents::ticket, edit_done> edits_;
  std::map<std::uint64_t, call_sink> calls_;
  std::set<std::uint64_t> running_scripts_;  ///< by `probe::watch_number`
  std::uint64_t last_number_{0};
  stored_addresses addresses_{found_addresses_};
  services::agents::machine_state machine_;
  instant next_own_failure_event_at_{};

  std::optional<service_store> store_;  ///< used only on the strand `disk_`
  os::strand strand_{{.name = "agent"}};
  os::strand disk_{{.name = "agent disk"}};
  registry::probes::check_runner checks_;
  script_checks scripts_{ports_.processes, options_.script_user};
};

}  // namespace muster::grid::agent
