#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "muster/grid/services/agents/agent_snapshot.hpp"
#include "muster/grid/services/agents/failure_confirmation.hpp"
#include "muster/grid/services/agents/http_forwarder.hpp"
#include "muster/grid/services/agents/local_services.hpp"
#include "muster/grid/services/agents/mirror.hpp"
#include "muster/grid/services/agents/source_choice.hpp"

namespace muster::grid::services::agents {

/// The core of an agent. It keeps what was registered on its machine, reports that to every replica, and mirrors the
/// services that its callers read from one replica. Sans-IO, and owned by one strand. The driver passes inputs to
/// `handle_*`, and calls `poll_ready` after them and at `next_deadline`.
class agent {
 public:
  struct options {
    catalog::host host{};  ///< the agent's machine, without checks
    daemon::service_settings services{};
    std::uint64_t seed{0};
    /// In a small grid, subscribe to all services, so that the agent can answer for each while no replica is reachable.
    bool follows_small_grids{true};
  };

  /// The actions that the agent's caller must perform, in the order of these members.
  struct ready {
    std::vector<outgoing> messages;
    std::shared_ptr<const agents::agent_snapshot> agent_snapshot;  ///< null if it has not changed
    std::vector<stored_change> to_store;  ///< write these atomically, then call `handle_stored`
    std::vector<probe> probes;
    std::vector<std::pair<ticket, result<void>>> answers;
    std::vector<std::pair<std::uint64_t, result<http_answer>>> http_answers;  ///< by `http_call::id`
    std::vector<link_id> links_to_close;  ///< unusable sessions, which the node should reopen
    std::vector<event> events;
  };

  agent(const options& settings, const stored_services& found, std::int64_t wall_clock_ms, instant now);
  agent(const agent&) = delete;
  agent& operator=(const agent&) = delete;

  /// Restores the saved service data, from which the agent answers until a replica has sent newer data. Call it before
  /// any other function. Returns true if the data was saved moments ago, for a reload of the agent.
  bool restore(stored_snapshot stored, std::int64_t wall_clock_ms, instant now);
  /// Call it after `restore`. A start extends each TTL to its full time, because renewals may have failed while the
  /// agent was down. The TTLs in `extended` only continue, or frequent restarts would keep a dead program passing.
  void limit_ttls(ttl_remainders extended, bool is_reload, instant now);
  /// Returns the remaining times to be saved in `stored_snapshot::ttls` or in `stored_services::extended_ttls`.
  [[nodiscard]] ttl_remainders ttls(ttl_scope scope, instant now) const { return local_.ttls(scope, now); }
  void handle_session(const session_event& happened, instant now);
  /// Applies a caller's edit of the services registered at this agent. Fails if the edit is invalid, cannot be stored,
  /// or uses a name that is reserved for a deployed service. Only the replicas know the reserved ids, so those are not
  /// checked here. The answer waits briefly until the edit is visible at the *source*, the replica from which the agent
  /// reads. If the source is slow or unreachable, the edit succeeds without that confirmation. `token_hash` is empty
  /// if the caller has sent no token; see `local_services::handle_edit`.
  void handle_edit(ticket caller, catalog::service_edit edit, std::int64_t wall_clock_ms, instant now,
                   std::string_view token_hash = {});
  [[nodiscard]] result<void> handle_definitions(std::vector<catalog::service_edit> edits, std::int64_t wall_clock_ms,
                                                instant now);
  void handle_probe(const probe& finished, const probe_outcome& outcome, instant now);
  void handle_stored(const result<void>& outcome, instant now) { local_.handle_stored(outcome, now); }
  void handle_machine(machine_state state) { local_.handle_machine(state); }
  /// Takes the new status of a server from the agent's node.
  void handle_server(const node::protocol::server_status& status) { mirror_.own().handle_server(status); }
  /// Subscribes to a topic, usually a service name, that a caller is reading. The subscription expires unless the call
  /// is repeated within `mirror::topic_life`.
  void handle_want(const std::string& topic, instant now) { mirror_.handle_want(topic, now); }
  /// Forwards an HTTP request to a replica; see `http_forwarder`.
  void handle_call(http_call call) { forwarder_.handle_call(std::move(call)); }
  void handle_cancel(std::uint64_t id) { forwarder_.handle_cancel(id); }
  /// Forwards a request to start an on-demand service to the source replica, if that replica is reachable.
  void handle_wake(const wake_request& wanted);
  /// Notifies the replicas that the agent is shutting down.
  void handle_stop();

  [[nodiscard]] ready poll_ready(std::int64_t wall_clock_ms, instant now);
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  /// Edits that have succeeded locally, but are not yet visible at the replica from which the agent reads.
  struct unconfirmed {
    instant deadline{};
    std::vector<ticket> callers{};
  };

  void receive(link_id link, to_agent message, instant now);
  void take_facts(grid_facts facts);
  void follow_source(instant now);
  void report();
  void answer(const std::vector<std::pair<ticket, result<void>>>& answers, instant now);
  void note_contact(instant now);
  void publish();
  void send(std::vector<link_id> links, const from_agent& message);

  bool follows_small_grids_;
  duration remove_after_;
  bool is_stopping_{false};
  local_services local_;
  source_choice replicas_;
  mirror mirror_;
  failure_confirmation confirmation_{mirror_, replicas_};
  http_forwarder forwarder_{replicas_};
  std::optional<link_id> subscribed_;
  std::shared_ptr<const grid_facts> facts_;
  catalog::hosted reported_;  ///< the state last reported to the connected replicas
  machine_version version_;   ///< the version of `reported_`
  std::uint64_t marks_sent_{0};
  std::uint64_t marks_returned_{0};
  std::map<std::uint64_t, unconfirmed> unconfirmed_;  ///< by the number of the `sync_mark` whose echo they await
  std::multimap<instant, link_id> closes_at_;         ///< when to close each rejected or unreadable session
  std::string logged_rejection_;
  /// True if the replica from which the agent reads is responding, is neither partitioned nor stale, and has refreshed
  /// all of the agent's data.
  bool has_source_{false};
  bool is_partitioned_{false};  ///< the replica that the agent last read from was partitioned
  instant last_contact_;
  instant start_ends_at_;
  /// Until this time, lookups wait for a replica instead of using the data that was loaded from disk.
  instant withheld_until_{instant_never};
  instant next_sweep_;
  std::shared_ptr<const agent_snapshot> published_;
  ready ready_;
};

}  // namespace muster::grid::services::agents
