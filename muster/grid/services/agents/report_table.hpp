#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/services/agents/arrival_wait.hpp"
#include "muster/grid/services/agents/known_agents.hpp"
#include "muster/grid/services/agents/messages.hpp"

namespace muster::grid::services::agents {

/// Holds the agents' reports at one replica, and tracks which agents are alive. Nothing is stored or replicated,
/// because each agent reports to every replica. Sans-IO, and owned by one strand.
class report_table {
 public:
  /// An agent whose session has closed has this long to reconnect before the replica treats it as failed or gone.
  static constexpr duration grace = std::chrono::seconds{5};
  static constexpr std::size_t agents_max = 20'000;

  /// An agent that does not respond is forgotten after `remove_after`. `own_name` names the agent in this replica's own
  /// process.
  report_table(duration remove_after, std::string own_name)
      : remove_after_{remove_after}, own_name_{std::move(own_name)} {}

  /// Applies an agent's report. An invalid instance is left out, with a warning. Fails if the whole report must be
  /// refused.
  [[nodiscard]] result<void> handle_report(const std::string& agent, versioned_report received, instant now);
  void handle_leave_notice(const std::string& agent);
  void handle_silence(const std::string& agent, bool is_silent, instant now);
  void handle_closed(const std::string& agent, instant now);
  void handle_tick(instant now);
  /// Removes an unresponsive agent and its instances immediately. Does nothing if the agent responds.
  void forget(const std::string& agent);

  void await_agents(arrival_wait wait) { wait_ = std::move(wait); }
  [[nodiscard]] bool awaits_agents() const noexcept { return wait_.has_value(); }

  /// Each agent's host and instances, by the agent's name.
  [[nodiscard]] const catalog::named_map<catalog::hosted>& current() const noexcept { return shown_; }
  [[nodiscard]] std::size_t agents_heard() const noexcept { return agents_.size() - silent_count_; }
  [[nodiscard]] std::vector<std::string> names_heard() const;
  /// Returns a hash of the names of the agents that this replica considers alive. Agents compare it between replicas.
  [[nodiscard]] std::uint64_t digest() const;
  [[nodiscard]] machine_stamp stamp_of(const std::string& agent) const;
  /// Whether this replica is probably partitioned: several machines have stopped answering at once, without a shutdown
  /// or a closed connection, and no other machine answers. In that state, it removes no silent agent automatically.
  [[nodiscard]] bool is_partitioned() const noexcept { return is_partitioned_; }
  [[nodiscard]] std::vector<event> poll_events() { return std::exchange(events_, {}); }
  [[nodiscard]] std::vector<presence_change> poll_presence() { return std::exchange(presence_changes_, {}); }
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  struct entry {
    catalog::host host{};  ///< as the agent has reported it
    machine_version version{};
    bool has_session{true};
    bool is_silent{false};
    bool is_leaving{false};
    instant deadline{instant_never};  ///< when the grace period ends, or a silent agent is removed
  };

  /// Lists the agent again if it was removed for not responding while its session stayed open.
  void restore(const std::string& agent, instant now);
  void begin_grace(const std::string& agent, entry& known, instant now);
  void show_instances(const std::string& agent, machine_report report, catalog::hosted& shown);
  void set_silent(const std::string& agent, entry& known, bool is_silent, instant now);
  void set_deadline(const std::string& agent, entry& known, instant deadline);
  void note_missed_pings(const std::string& agent, instant now);
  void note_heard(const std::string& agent, instant now);
  void note_presence(const std::string& agent, const entry& known);
  void remove(const std::string& agent);

  duration remove_after_;
  std::string own_name_;
  std::map<std::string, entry> agents_;
  /// Silent agents that were removed, but still have a session. Their state is kept, because an agent that answers
  /// again reports only its changes.
  std::map<std::string, std::pair<entry, catalog::hosted>> hidden_;
  std::set<std::pair<instant, std::string>> deadlines_;
  std::size_t silent_count_{0};
  catalog::named_map<catalog::hosted> shown_;
  std::set<std::string> lost_together_;  ///< the latest group of machines that missed their pings together
  instant last_loss_at_{};
  bool is_partitioned_{false};
  instant partition_ends_at_{instant_never};
  std::optional<arrival_wait> wait_;
  std::vector<event> events_;
  std::vector<presence_change> presence_changes_;
};

}  // namespace muster::grid::services::agents
