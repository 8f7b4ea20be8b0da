#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "muster/grid/services/agents/agent_snapshot.hpp"
#include "sim/agents/histories.hpp"
#include "sim/agents/sessions.hpp"

namespace muster::sim::agents {

/// Each agent has an instance of this service, with this id. It is always healthy, and no caller edits it.
inline constexpr std::string_view steady = "steady";

/// Checks the promises of agents from what their callers see. A *key* is the id of an instance or of a node's check.
/// Each registration gives its key a new *version*: the instance's port, or the check's notes. Version 0 is absence.
///
/// - An agent shows for each key the last edit that it has not refused. A crash loses only unanswered edits.
/// - Each caller gets one answer, and soon.
/// - An agent's health follows its programs. A failure that a program has reported is not taken back.
/// - An index never falls within a process, and changes exactly when the content does.
/// - Once the routes have settled, a mirror shows exactly what each agent owns that any of its replicas hears. The
///   instances of the others are critical, and later gone.
/// - A mirror never shows an older state of an instance after a newer one, unless it has removed the machine.
/// - A server that is partitioned keeps what it knew, and says that it is stale.
/// - In a gentle run, no steady instance flaps.
class checker {
 public:
  struct options {
    std::size_t agents{};
    std::size_t replicas{};
    duration remove_after{};
    bool is_gentle{};
  };

  checker(const options& settings, const scheduler& clock, const sessions& network)
      : options_{settings},
        clock_{clock},
        network_{network},
        agents_(settings.agents),
        serves_since_(settings.replicas) {}

  /// Only an agent with an odd index gets checks of its node, which would make its steady instance fail.
  [[nodiscard]] static bool has_node_checks(std::size_t agent) { return agent % 2 == 1; }

  void on_started(std::size_t agent, const std::shared_ptr<const grid::services::agents::agent_snapshot>& first,
                  bool remembers);
  void on_stopped(std::size_t agent, bool is_clean);
  void on_serving(std::size_t replica, bool serves);
  void on_isolated(std::size_t server, instant end) { isolation_ = {server, clock_.now(), end}; }
  void on_edit(std::size_t agent, std::uint64_t ticket, const std::string& key, std::uint16_t version);
  void on_report(std::size_t agent, std::uint64_t ticket, const std::string& id, grid::catalog::health status);
  void on_answer(std::size_t agent, std::uint64_t ticket, bool has_succeeded);
  void on_program(std::size_t agent, const std::string& id, bool is_healthy);
  void on_want(std::size_t agent, const std::string& topic);
  /// `next` is null if nothing has changed. Two inputs in a turn may undo each other, and still change an index.
  void on_turn(std::size_t agent, const std::shared_ptr<const grid::services::agents::agent_snapshot>& next,
               std::size_t inputs);

  /// Checks the promises that have a time limit. Returns how many pairs of a mirror and an owner it could judge.
  std::size_t check_progress();

  [[nodiscard]] const grid::services::agents::agent_snapshot& snapshot_of(std::size_t agent) const {
    return *agents_.at(agent).known;
  }
  void require(bool holds, std::size_t agent, std::string_view problem, std::string_view subject = {});
  [[nodiscard]] const std::string& violation() const noexcept { return violation_; }

 private:
  struct edit {
    std::uint64_t ticket{0};
    std::uint16_t version{0};
  };
  struct key_state {
    edit answered{};  ///< the last one that has succeeded
    std::map<std::uint64_t, std::uint16_t> unanswered{};
    bool is_healthy{true};
    bool has_reported_failure{false};
    instant changed_at{};
  };
  struct call {
    std::string key;
    instant made_at;
    bool is_edit;
  };
  struct agent_state {
    std::shared_ptr<const grid::services::agents::agent_snapshot> known{};  ///< null while it is down
    std::map<std::string, key_state> keys{};
    std::map<std::uint64_t, call> calls{};
    std::map<std::string, instant> wanted_since{};
    std::set<std::string> steady_hosts{};  ///< those that it has seen passing
    instant changed_at{};                  ///< what it owns, or its process
    bool has_left{false};                  ///< it has stopped cleanly, and could tell all replicas
  };
  struct isolation {
    std::size_t server{};
    instant start{};
    instant end{};
  };
  enum class contact : std::uint8_t { heard, lost, removed, unsettled };

  void check_own(std::size_t agent);
  void check_health(std::size_t agent);
  void check_indices(std::size_t agent, const grid::services::view& before, const grid::services::view& after,
                     std::size_t inputs);
  void check_steadiness(std::size_t agent);
  /// Whether the server is partitioned, or has only just returned.
  [[nodiscard]] bool is_isolated(std::size_t agent) const;
  void check_mirror(std::size_t reader, std::size_t owner, contact expected);
  /// What all the replicas from which the reader may read must think of the owner.
  [[nodiscard]] contact contact_between(std::size_t reader, std::size_t owner) const;
  [[nodiscard]] contact contact_of(std::size_t agent, std::size_t replica) const;

  options options_;
  const scheduler& clock_;
  const sessions& network_;
  std::vector<agent_state> agents_;
  std::vector<std::optional<instant>> serves_since_;
  std::optional<isolation> isolation_;
  histories histories_;
  std::string violation_;
};

}  // namespace muster::sim::agents
