#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/node/host.hpp"
#include "sim/whole_grid/disk.hpp"

namespace muster::sim::whole_grid {

/// The processes of a machine's programs, which outlive its daemon, and the node's access to the disk.
class host {
 public:
  struct callbacks {
    std::function<void(const std::string& id, version)> on_start;
    std::function<void(const std::string& id, version)> on_signal;
    std::function<void(const grid::node::process_ended&)> on_end;
  };

  host(run_state& run, whole_grid::disk& storage, callbacks handlers)
      : run_{run}, disk_{storage}, handlers_{std::move(handlers)} {}

  /// Every process gets new ports, so a listing of its predecessor's is noticed.
  [[nodiscard]] static grid::node::start_facts ports_of(std::int32_t pid);

  /// Whether the action would wait for a hanging disk.
  [[nodiscard]] bool blocks(const grid::node::host_action& action) const;
  [[nodiscard]] grid::node::action_done perform(const grid::node::host_action& action);
  void store(const grid::node::adoption_record& record);
  [[nodiscard]] std::vector<grid::node::found_server> scan() const;

  /// From now on, each process of this version fails within a second.
  void break_version(version number) { broken_.insert(number); }
  [[nodiscard]] bool is_broken(version number) const { return broken_.contains(number); }
  void crash(const std::string& id);
  /// Since the boot. The node may then delay the next start.
  [[nodiscard]] bool has_crashed(const std::string& id) const { return crashed_.contains(id); }
  /// The administrator has ordered the running programs to stop.
  void condemn() { condemned_ = pids_; }
  [[nodiscard]] bool is_condemned(const std::string& id) const {
    return condemned_.contains(id) && condemned_.at(id) == pids_.at(id);
  }
  void lose_power();
  /// 0 unless it runs.
  [[nodiscard]] std::int32_t pid_of(const std::string& id) const { return running_.contains(id) ? pids_.at(id) : 0; }
  [[nodiscard]] const versions& running() const noexcept { return running_; }

 private:
  [[nodiscard]] result<void> write(const grid::node::host_action& action);
  void end(const std::string& id, bool has_failed);

  run_state& run_;
  whole_grid::disk& disk_;
  const callbacks handlers_;
  versions running_;
  std::map<std::string, std::int32_t> pids_;
  std::map<std::string, std::int32_t> condemned_;
  std::set<std::string> crashed_;
  std::set<version> broken_;
  std::int32_t last_pid_{0};
};

}  // namespace muster::sim::whole_grid
