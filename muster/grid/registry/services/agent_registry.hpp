#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/executor.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/replica/publisher.hpp"
#include "muster/grid/registry/services/agent_tracker.hpp"
#include "muster/grid/registry/services/on_demand_starter.hpp"
#include "muster/grid/services/agents/agent_sessions.hpp"

namespace muster::grid::registry {

/// An HTTP request that an agent has forwarded to this replica. Any thread may use it.
struct agent_call {
  services::agents::http_call request;
  /// Sends the response to the agent, without blocking. Call it once for each event of a stream, and then once with the
  /// final answer.
  std::function<void(services::agents::http_answer)> answer;
  std::shared_ptr<const std::atomic<bool>> is_open;  ///< false once the agent no longer awaits the answer
};

/// Serves the agents that are connected to this replica, by driving the `services::agents::agent_sessions`. Use it only
/// on the replica's strand.
class agent_registry {
 public:
  struct ports {
    executor& strand;
    event_log& log;
    registry::publisher& publisher;
    node_registry& nodes;
    registry::on_demand_starter& on_demand_starter;
    std::function<std::int64_t()> wall_clock_ms;
  };

  agent_registry(const std::string& replica_name, const daemon::service_settings& settings,
                 std::vector<std::string> arbiter_endpoints, duration session_timeout, state_store file,
                 const ports& dependencies);

  /// Sets the handler of the agents' HTTP requests. Call it before the replica starts. `take` must not block.
  void offer_routes(std::function<void(agent_call)> take) { routes_ = std::move(take); }

  /// Starts the period in which this replica waits for agents to connect, unless `is_new_grid`. Call it when the
  /// replica begins to serve.
  void handle_serving(bool is_new_grid) {
    sessions_.handle_serving(is_new_grid, ports_.strand.now(), old_sessions_end_, tracker_.expected());
  }
  void handle_session(const services::agents::session_event& happened) {
    sessions_.handle_session(happened, ports_.strand.now());
  }
  /// Publishes what the agents have reported in this turn.
  void publish();
  /// Sends the changes of the published state to the agents.
  void serve();
  /// Makes all replicas forget a missing agent. Fails with `not_found`, or with `conflict` while the agent answers or a
  /// server is deployed on it. Any thread may call it.
  void retire(const std::string& name, std::function<void(const result<void>&)> done);

  [[nodiscard]] agent_tracker& tracker() noexcept { return tracker_; }
  [[nodiscard]] bool awaits_agents() const noexcept { return sessions_.reports().awaits_agents(); }
  [[nodiscard]] instant next_deadline() const noexcept { return sessions_.next_deadline(); }

 private:
  using call_key = std::pair<services::agents::link_id, std::uint64_t>;

  void update_facts(const published_state& state);
  void begin_call(services::agents::link_id link, services::agents::http_call call);
  void cancel_calls(services::agents::link_id link, std::uint64_t id);

  const ports ports_;
  /// The time by which all nodes have noticed a reboot of this machine, because their old sessions have timed out. It
  /// equals the session timeout, since the monotonic clock starts at zero at boot.
  const instant old_sessions_end_;
  services::agents::agent_sessions sessions_;
  agent_tracker tracker_;
  services::agents::grid_facts facts_;
  // The inputs from which `facts_` was last computed.
  catalog::token_map tokens_;
  std::shared_ptr<const replica_list> replicas_;
  std::string master_name_;
  std::function<void(agent_call)> routes_;
  std::map<call_key, std::shared_ptr<std::atomic<bool>>> open_calls_;
};

}  // namespace muster::grid::registry
