#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>
#include "muster/grid/front_end/dns/responder.hpp"
#include "muster/grid/front_end/dns/server/dns_server.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::front_end::dns {

/// Answers DNS queries, at a replica or at an agent. A query waits while an agent fetches its service, or while an
/// on-demand service starts. After three seconds it gets SERVFAIL, which resolvers retry.
class dns_front_end {
 public:
  /// Returns the services and nodes that one query needs from the given view.
  using lookup_source = std::function<const lookups&(const services::view&)>;
  /// Both of the front end's threads call these functions. They must not block.
  struct ports {
    /// Returns a view that has the services and nodes that a query needs, or null if one is being fetched. Fails if
    /// none can be fetched.
    std::function<result<std::shared_ptr<const services::view>>(const lookup_source&)> view_for;
    std::function<void(const services::wake_request&)> start_service;
    /// Whether the data comes from a replica that knows that it may be missing changes. If so, a negative answer
    /// becomes SERVFAIL, so that the resolver asks another server.
    std::function<bool()> is_stale{[] { return false; }};
  };

  dns_front_end(const daemon::service_settings& settings, ports backend);
  dns_front_end(const dns_front_end&) = delete;
  dns_front_end& operator=(const dns_front_end&) = delete;
  ~dns_front_end() { stop(); }

  /// Opens the DNS port. Destroy the returned server before this front end.
  [[nodiscard]] result<std::unique_ptr<dns_server>> listen(const daemon::dns_settings& wanted,
                                                           daemon::full_port_log log,
                                                           daemon::passed_sockets* inherited = nullptr);
  /// Retries the waiting queries against the current services. Any thread may call it.
  void wake();
  void stop() { strand_.stop(); }

 private:
  struct question {
    byte_view query;
    config::ip_address sender;
    carrier over;
  };
  struct waiting_query {
    bytes query;
    config::ip_address sender;
    carrier over;
    dns_server::late_reply reply;
    instant deadline;
  };

  [[nodiscard]] bytes take(byte_view query, const config::ip_address& sender, bool is_stream,
                           const dns_server::postponer& postpone);
  /// Returns the reply, or nullopt if the query must wait. Adds any on-demand services that it waits for to `asleep`.
  [[nodiscard]] std::optional<bytes> answer(responder& zone, const question& asked,
                                            std::set<services::wake_request>& asleep) const;
  void turn();

  const ports backend_;
  responder immediate_responder_;  ///< used only on the server's thread
  responder deferred_responder_;   ///< used only on `strand_`, like `waiting_`
  std::vector<waiting_query> waiting_;
  std::atomic<bool> has_waiting_{false};
  os::strand strand_{{.name = "dns waiting"}};
};

}  // namespace muster::grid::front_end::dns
