#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>
#include "muster/grid/daemon/settings/service_settings.hpp"
#include "muster/grid/services/agents/feed.hpp"
#include "muster/grid/services/agents/report_table.hpp"

namespace muster::grid::services::agents {

/// A replica's side of the protocol with agents: it collects their reports in a `report_table`, and sends them the
/// changes of the services through a `feed`. Sans-IO, and owned by one strand.
///
/// In each turn the driver passes the inputs, calls `handle_tick`, builds its view from `reports`, and then calls
/// `poll_ready` with that view.
class agent_sessions {
 public:
  /// The agent has sent an HTTP request, or has cancelled one. A `http_cancel` with the id 0 stands for all requests of
  /// the link.
  struct forwarded_event {
    link_id link;
    std::variant<http_call, http_cancel> content;
  };
  struct ready {
    std::vector<event> events;
    std::vector<outgoing> messages;
    std::vector<forwarded_event> forwarded;
    std::vector<wake_request> wakes;
    std::vector<presence_change> presence;
  };

  /// `own_name` is the name of this replica.
  explicit agent_sessions(const daemon::service_settings& settings, std::string own_name = {})
      : accepts_agents_{settings.accepts_agents}, reports_{settings.agent_remove_after, std::move(own_name)} {}

  /// Call it when the replica begins to serve. Starts the wait for the agents to connect (`arrival_wait`), unless the
  /// replica has just bootstrapped the grid. The wait begins no earlier than `old_sessions_end`, because until then
  /// agents may not have noticed that the replica's machine has rebooted.
  void handle_serving(bool is_new_grid, instant now, instant old_sessions_end, std::set<std::string> expected);
  void handle_session(const session_event& happened, instant now);
  /// Queues the answer to a forwarded HTTP request. It is sent only after the pending service updates, so that the
  /// client can read its own writes at the agent.
  void handle_answer(link_id link, http_answer answer) { answers_.emplace_back(link, std::move(answer)); }
  /// Records whether this replica is stale. The agents are notified only if it stays stale for a while.
  void handle_staleness(bool is_stale, instant now);
  void handle_tick(instant now) { reports_.handle_tick(now); }
  void forget(const std::string& agent) { reports_.forget(agent); }

  [[nodiscard]] const report_table& reports() const noexcept { return reports_; }
  [[nodiscard]] ready poll_ready(const services::view& view, bool knows_services, const grid_facts& facts, instant now);
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  struct session {
    link_id link;
    bool has_reported{false};
    bool is_rejected{false};
  };

  [[nodiscard]] result<void> receive(const std::string& agent, session& from, byte_view content, instant now);
  void end_session(const std::string& agent, const session& ended, instant now);
  /// Sends the summaries by which agents choose a replica (`replica_summary` and `live_agents_digest`) to new agents,
  /// and to all agents if they have changed.
  void send_replica_summary(const replica_summary& current, instant now);
  void send_staleness(instant now);
  [[nodiscard]] bool has_urgent_update(bool knows_services) const;
  [[nodiscard]] std::vector<link_id> all_links() const;

  bool accepts_agents_;
  report_table reports_;
  feed feed_;
  std::map<std::string, session> sessions_;  ///< by the agents' names
  std::vector<link_id> newcomers_;           ///< the new links, which have not been sent `replica_summary_` yet
  replica_summary replica_summary_;          ///< as last sent to all agents
  live_agents_digest live_digest_;           ///< as last sent to all agents
  staleness_notice staleness_;               ///< as last sent to all agents
  instant stale_from_{instant_never};
  instant next_replica_summary_{};
  bool is_replica_summary_due_{false};
  std::vector<std::pair<link_id, http_answer>> answers_;
  ready ready_;
};

}  // namespace muster::grid::services::agents
