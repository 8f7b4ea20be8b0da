#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "muster/grid/node/protocol/known_grid.hpp"
#include "muster/grid/node/ready.hpp"
#include "sim/nodes/replica.hpp"

namespace muster::sim::nodes {

/// Simulates the directories and server processes on a node's machine. They outlive the node's own process. Like a real
/// Ice server, each server process asks a replica to register its `Ice::Process` object and then its adapter. It exits
/// if a registration fails. Sometimes a helper process outlives it, and ends only on a signal.
///
/// The machine checks that a server starts only when all its earlier processes have ended, and that only the data of
/// removed servers is erased.
class machine {
 public:
  struct process {
    std::int32_t pid{0};
    std::string executable;
    std::string setting;  ///< the current value of the property "Setting" in this process; see `setting_of`
    bool is_stopping{false};
  };

  struct directory {
    grid::node::shared_plan installed_plan;
    /// The highest `desired_server::generation` that was installed here. A server gets a higher generation each time it
    /// is removed and added again.
    std::uint64_t generation{0};
    bool is_enabled{true};
  };

  /// `number` identifies the node: the machine with number 2 is named "n2".
  machine(run_state& run, const history& catalog_history, replica_list& replicas, std::size_t number,
          std::function<void(const grid::node::process_ended&)> on_ended);

  [[nodiscard]] grid::node::action_done perform(const grid::node::host_action& action);
  [[nodiscard]] grid::node::call_done perform(const grid::node::remote_call& call);
  [[nodiscard]] std::vector<grid::node::found_server> scan();
  void store(const grid::node::adoption_record& record) { records_[record.server] = record.content; }
  [[nodiscard]] bool is_running(const std::string& server, std::int32_t pid) const;
  void crash(const std::string& server) { end_process(server, /*has_failed=*/true); }
  void lose_power() noexcept {
    processes_.clear();
    leftovers_.clear();
  }

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const std::map<std::string, process>& processes() const noexcept { return processes_; }
  [[nodiscard]] const std::map<std::string, directory>& directories() const noexcept { return directories_; }
  [[nodiscard]] const std::optional<grid::node::protocol::known_grid>& grid() const noexcept { return grid_; }

 private:
  struct leftover {
    std::int32_t pid{0};
    grid::node::process_ended report;
  };

  void erase_directory(const std::string& server);
  [[nodiscard]] std::int32_t spawn(const grid::catalog::descriptor::server_plan& plan);
  void send_registration(const std::string& server, std::int32_t pid, const grid::node::protocol::command& command,
                         const std::function<void()>& on_registered);
  void shut_down(const std::string& server);
  void end_process(const std::string& server, bool has_failed);
  void end_leftover(const std::string& server);

  run_state& run_;
  const history& history_;
  replica_list& replicas_;
  std::string name_;
  std::function<void(const grid::node::process_ended&)> on_ended_;
  std::map<std::string, process> processes_;
  std::map<std::string, leftover> leftovers_;
  std::map<std::string, directory> directories_;
  std::map<std::string, bytes> records_;
  std::optional<grid::node::protocol::known_grid> grid_;
  std::int32_t last_pid_;  ///< unique across machines, because a process's proxies use its pid as their port
  std::int32_t last_overlooked_pid_{0};  ///< a node that has overlooked a process does not see its end either
};

/// The value of the property "Setting" in the server's configuration. The simulation changes this property to check
/// that property changes reach a server's files and its running process.
[[nodiscard]] std::string setting_of(const grid::catalog::descriptor::server_plan& plan);

}  // namespace muster::sim::nodes
