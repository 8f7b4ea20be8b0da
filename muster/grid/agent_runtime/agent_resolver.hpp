#pragma once

#include <atomic>
#include <optional>
#include <vector>
#include "muster/grid/agent_runtime/agent_driver.hpp"
#include "muster/grid/dns/responder.hpp"
#include "muster/grid/http/dns_server.hpp"

namespace muster::agent_runtime {

/// Answers an agent's DNS queries. A query for a service that the agent does not follow yet waits for it.
class agent_resolver {
 public:
  agent_resolver(agent_driver& agent, const config::service_settings& settings);
  agent_resolver(const agent_resolver&) = delete;
  agent_resolver& operator=(const agent_resolver&) = delete;
  ~agent_resolver() { stop(); }

  /// An `os::dns_server::postponing_handler`. Only the server's thread calls it.
  [[nodiscard]] bytes take(byte_view query, const config::ip_address& sender, bool is_stream,
                           const os::dns_server::postponer& postpone);
  /// Makes the waiting queries look at the services. Any thread may call it.
  void wake();
  void stop() { strand_.stop(); }

 private:
  struct question {
    byte_view query;
    config::ip_address sender;
    dns::carrier over;
  };
  struct waiting_query {
    bytes query;
    config::ip_address sender;
    dns::carrier over;
    os::dns_server::late_reply reply;
    instant deadline;
  };

  /// Returns nothing if the query must wait.
  [[nodiscard]] std::optional<bytes> answer(dns::responder& zone, const question& asked) const;
  void turn();

  agent_driver& agent_;
  dns::responder prompt_zone_;  ///< belongs to the server's thread
  dns::responder late_zone_;    ///< belongs to `strand_`, like `waiting_`
  std::vector<waiting_query> waiting_;
  std::atomic<bool> has_waiting_{false};
  os::strand strand_{{.name = "agent dns"}};
};

}  // namespace muster::agent_runtime
