#include "muster/grid/services/problems/promises.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "muster/base/shell_word.hpp"

namespace muster::grid::services::problems {
namespace {

// Each promise, in the words that a message uses if it does not hold.
constexpr std::string_view no_changes = "nothing can be changed";
constexpr std::string_view no_discovery = "not every machine can find services and start servers";
constexpr std::string_view no_redundancy = "the grid may not survive the loss of a replica";
constexpr std::string_view no_failover = "automatic failover may not work";

/// The replicas are judged after each change, so the cost must not grow with the grid. A few nodes show the cause.
constexpr std::size_t node_reports_max = 64;
constexpr std::size_t named_callers_max = 3;

/// Collects the findings about one replica.
class promise_judge {
 public:
  promise_judge(const replica_view& replica, const std::vector<replica_view>& replicas, own_address observer)
      : replica_{replica}, replicas_{replicas}, observer_{observer} {}

  /// The grid accepts changes if it has a master, and that master has enough slaves. A master that cannot store a
  /// change, or may have been replaced, reports that in its status message.
  void judge_changes() {
    if (replica_.lacks_master()) return explain_missing_master();
    const auto slaves = static_cast<std::size_t>(std::ranges::count_if(replicas_, &replica_view::is_active)) - 1;
    if (!replica_.refuses_changes || slaves >= replica_.active_slaves_min) return;
    add(kind::changes_refused, fmt::format("needs {} active slaves, but has {}", replica_.active_slaves_min, slaves),
        no_changes, "start or add replicas, or lower Muster.Registry.MinActiveSlaves");
  }

  /// Any replica can stand in for another if it has the data, all machines reach it, and it has the same settings.
  void judge_redundancy(const deployment::grid_state& grid) {
    if (replica_.presence == replica_presence::missing) explain_missing_slave();
    if (replica_.presence == replica_presence::behind) {
      add(kind::slave_behind, "is still catching up with the master", no_redundancy,
          "if it lasts, check its disk and the network");
    }
    if (!replica_.is_active) return;
    if (const auto failures = failed_calls(grid); !failures.empty()) {
      add(kind::replica_unreachable, fmt::format("cannot be called {}", fmt::join(failures, ", or ")),
          replicas_.size() > 1 ? no_redundancy : no_discovery,
          "open its client, server and internal ports to all machines, or correct its published addresses");
    }
    const auto master = std::ranges::find_if(replicas_, &replica_view::is_master);
    if (master != replicas_.end()) compare_settings(*master);
  }

  /// A slave takes over if all replicas use the arbiter, and enough slaves are left for the new master. A replica that
  /// cannot use the arbiter's record reports that in its status message.
  void judge_failover() {
    const auto with_arbiter = std::ranges::find_if(replicas_, has_arbiter);
    if (with_arbiter == replicas_.end() || !replica_.settings.contains(arbiter_setting)) return;
    if (!has_arbiter(replica_)) {
      add(kind::failover_impossible, fmt::format("has no arbiter, unlike replica '{}'", with_arbiter->name),
          no_failover, "give all replicas the same --etcd or Muster.Registry.Arbiter");
    } else if (replicas_.size() > 1 && replica_.active_slaves_min > replicas_.size() - 2) {
      add(kind::failover_impossible,
          fmt::format("needs {} active slaves as a master, but a failover would leave {}", replica_.active_slaves_min,
                      replicas_.size() - 2),
          no_failover, "add a replica, or lower Muster.Registry.MinActiveSlaves");
    }
  }

  [[nodiscard]] findings take() && { return std::move(found_); }

 private:
  static bool has_arbiter(const replica_view& replica) {
    const auto found = replica.settings.find(arbiter_setting);
    return found != replica.settings.end() && !found->second.empty();
  }

  void add(kind which, std::string_view cause, std::string_view promise, std::string_view remedy) {
    found_.push_back({which, fmt::format("replica '{}' {}, so {}; {}", replica_.name, cause, promise, remedy)});
  }

  void explain_missing_master() {
    if (observer_ == own_address::lost) {
      add(kind::no_master, fmt::format("reaches no master, {}", lost_address_cause), no_changes,
          "restore that address");
    } else if (replica_.master == master_contact::stepped_down) {
      add(kind::no_master, "has stepped down", fmt::format("{} here", no_changes),
          "if no other replica is the master, run `muster status` on the machine of the replica with the newer data, "
          "and follow its advice there");
    } else if (replica_.master == master_contact::refused) {
      add(kind::no_master, "cannot follow the master that it has found", fmt::format("{} here", no_changes),
          fmt::format("its problem replica_in_trouble has the cause; use `muster replicas promote {}` only if that "
                      "master has stepped down or is gone for good",
                      shell_word(replica_.name)));
    } else {
      const auto& last = replica_.last_master;
      add(kind::no_master, "reaches no master", no_changes,
          fmt::format("bring {}, or use `muster replicas promote {}`",
                      last.empty() ? "the master back" : fmt::format("back the last master, '{}'", last),
                      shell_word(replica_.name)));
    }
  }

  void explain_missing_slave() {
    if (observer_ == own_address::lost) {
      add(kind::slave_missing, fmt::format("is not connected, {}", lost_address_cause), no_redundancy,
          "restore that address");
    } else if (replica_.is_full) {
      add(kind::slave_missing, "has disconnected from the master, because its disk or its database is full",
          no_redundancy, "see docs/guide/recovery.md#the-disk-or-the-database-is-full");
    } else {
      const std::string_view hint =
          replica_.may_ignore_copy && replica_.refusal.empty()
              ? "the master runs on a copied or restored database; if the master has moved to a new address, add that "
                "address to the slave's --join or Ice.Default.Locator and restart the slave"
              : "that is normal for a few seconds after a restart or a promotion";
      add(kind::slave_missing, "is not connected to the master", no_redundancy,
          fmt::format("{}; if it lasts, check its process and the network, or if it is retired, use `muster replicas "
                      "forget {}`",
                      hint, shell_word(replica_.name)));
    }
  }

  /// Says where and by whom the replica cannot be called, such as "at its client port by node 'a' and 'b'".
  [[nodiscard]] std::vector<std::string> failed_calls(const deployment::grid_state& grid) const {
    std::map<std::string, std::set<std::string>> callers;
    for (const auto& caller : replicas_) {
      const auto tried = caller.unreachable.find(replica_.name);
      if (tried != caller.unreachable.end()) {
        callers[fmt::format("at {} by replica", tried->second)].insert(caller.name);
      }
    }
    for (std::size_t count = 0; const auto& node : grid.unreached) {
      if (++count > node_reports_max) break;
      const auto tried = node.value.ports.find(replica_.name);
      if (tried == node.value.ports.end()) continue;
      const bool is_client_port = tried->second == node::protocol::replica_port::client;
      callers[fmt::format("at its {} port by node", is_client_port ? "client" : "internal")].insert(node.name);
    }
    std::vector<std::string> out;
    for (const auto& [place, names] : callers) {
      const auto end = std::ranges::next(names.begin(), named_callers_max, names.end());
      out.push_back(fmt::format("{} '{}'{}", place, fmt::join(names.begin(), end, "' and '"),
                                end == names.end() ? "" : " and more"));
    }
    return out;
  }

  void compare_settings(const replica_view& master) {
    std::vector<std::string> differences;
    for (const auto& [name, value] : replica_.settings) {
      const auto other = master.settings.find(name);
      // `judge_failover` reports a replica without an arbiter.
      if (other == master.settings.end() || other->second == value || name == arbiter_setting) continue;
      differences.push_back(fmt::format("{}={} instead of {}", name, value, other->second));
    }
    if (differences.empty()) return;
    add(kind::settings_differ,
        fmt::format("has other settings than master '{}' ({})", master.name, fmt::join(differences, ", ")),
        no_redundancy, "give all replicas the same values");
  }

  const replica_view& replica_;
  const std::vector<replica_view>& replicas_;
  const own_address observer_;
  findings found_;
};

}  // namespace

findings judge_promises(const replica_view& replica, const std::vector<replica_view>& replicas,
                        const deployment::grid_state& grid, own_address observer) {
  promise_judge judge{replica, replicas, observer};
  judge.judge_changes();
  judge.judge_redundancy(grid);
  judge.judge_failover();
  return std::move(judge).take();
}

}  // namespace muster::grid::services::problems
