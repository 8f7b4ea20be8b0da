#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include "muster/grid/agent/agent_backend.hpp"
#include "muster/grid/front_end/api/instance_request.hpp"
#include "muster/grid/front_end/consul_front_end.hpp"

namespace muster::grid::agent {

/// An agent's HTTP front end. It serves Consul's API itself. It forwards requests for `/api/v1/` to a replica, except
/// for edits of the agent's own instances. It has its own thread. Any thread may call it.
class agent_front_end {
 public:
  /// The replica in this process. The functions are empty if there is none.
  struct replica_front_end {
    /// Hands a request to the replica. The caller has already rejected cross-origin requests
    /// (`front_end::api::screen`).
    std::function<void(const std::shared_ptr<daemon::http_exchange>&, const front_end::api::credentials&)> take{};
    std::function<bool()> has_lost_database{};  ///< while true, this replica gets only `is_from_root` requests
    std::function<bool()> knows_services{};     ///< after a reload, requests wait up to 16 s for this to become true
    std::function<bool()> is_empty{};           ///< the replica has no data, so the agent prefers another replica
    std::function<bool(const daemon::http_request&, const front_end::api::credentials&)> is_from_root{};
    std::string token_file{};  ///< the first token's file, which answers point out to local callers without a token
  };

  agent_front_end(agent_driver& agent, const std::string& name, const daemon::agent_settings& settings,
                  replica_front_end collocated, std::function<daemon::http_response()> metrics,
                  std::function<std::vector<std::string>()> own_problems);
  agent_front_end(const agent_front_end&) = delete;
  agent_front_end& operator=(const agent_front_end&) = delete;
  ~agent_front_end() { stop(); }

  void take(const std::shared_ptr<daemon::http_exchange>& exchange, bool uses_tls);
  /// Makes the blocking queries check whether the services have changed.
  void wake();
  /// Answers all blocking queries. Later queries no longer block.
  void stop_blocking() {
    strand_.post([this] { consul_.stop_blocking(); });
  }
  void stop() { strand_.stop(); }

 private:
  void take_api(const std::shared_ptr<daemon::http_exchange>& exchange, const front_end::api::credentials& sender);
  [[nodiscard]] bool is_for_own_replica(const daemon::http_request& request,
                                        const front_end::api::credentials& sender) const;
  void give_to_replica(const std::shared_ptr<daemon::http_exchange>& exchange,
                       const front_end::api::credentials& sender);
  /// Ends a request that waits at the agent's own replica, once the agent has passed other requests to another replica
  /// for 10 s. Their answers would otherwise tell the client that its request is still making progress.
  void fail_if_replica_hangs(const std::weak_ptr<daemon::http_exchange>& pending, instant responded_at);
  void edit(const std::shared_ptr<daemon::http_exchange>& exchange, const front_end::api::credentials& sender,
            const front_end::api::instance_request& wanted);
  void pass_on(const std::shared_ptr<daemon::http_exchange>& exchange, const front_end::api::credentials& sender);
  /// Wraps `sink`, so that an error names this machine's own problems if no replica is reachable.
  [[nodiscard]] agent_driver::call_sink with_own_problems(agent_driver::call_sink sink) const;
  /// Returns a sink that relays a replica's answer to the client. For `/api/v1/caller`, it adds the path of the token
  /// file. For `/api/v1/services`, it falls back to the agent's own list if the replica is unreachable or stale.
  [[nodiscard]] agent_driver::call_sink sink_for(const std::shared_ptr<daemon::http_exchange>& exchange,
                                                 const front_end::api::credentials& sender) const;

  agent_driver& agent_;
  const replica_front_end collocated_;
  const std::function<daemon::http_response()> metrics_;
  const std::function<std::vector<std::string>()> own_problems_;
  std::atomic<bool> is_awake_{false};
  agent_backend backend_;
  os::strand strand_{{.name = "agent http", .turn_tasks_max = 64}};
  const instant opened_at_{strand_.now()};
  front_end::consul_front_end consul_;
};

}  // namespace muster::grid::agent
