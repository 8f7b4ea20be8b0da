#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apps/daemons/node_driver.hpp"
#include "apps/daemons/registry_process.hpp"
#include "muster/grid/agent/agent_front_end.hpp"
#include "muster/grid/agent/dns_backend.hpp"
#include "muster/grid/agent/machine_watch.hpp"
#include "muster/grid/daemon/settings/node_settings.hpp"

namespace muster::apps {

/// The part of a node's process that makes it an agent, with its servers for HTTP and DNS. It needs neither the node's
/// sessions nor a replica to begin serving. Only the main thread calls it.
class agent_process {
 public:
  /// `settings.agent` must be set. `collocated` is the opened replica in this process, or null. `collocated` and `node`
  /// must outlive this object.
  agent_process(const grid::daemon::node_settings& settings, registry_process* collocated, node_driver& node,
                event_log& log);
  agent_process(const agent_process&) = delete;
  agent_process& operator=(const agent_process&) = delete;
  ~agent_process();

  /// Loads the agent's state and opens its ports. The node must already have locked its directory. `on_address_lost` is
  /// called every few seconds while the machine has lost the agent's address (see `machine_watch`).
  [[nodiscard]] result<void> open(const config::property_map& properties, const Ice::CommunicatorPtr& communicator,
                                  std::function<void()> on_address_lost, grid::daemon::passed_sockets inherited);
  /// Reads the directory of service definitions again, and logs the outcome. Any thread may call it after `open`.
  void read_definitions();
  /// Prepares a reload: answers the open requests, and returns the sockets for the next process. Call it while the node
  /// still has its sessions with the replicas.
  [[nodiscard]] grid::daemon::passed_sockets hand_over();

  [[nodiscard]] grid::agent::agent_driver& driver() noexcept { return driver_; }

 private:
  [[nodiscard]] result<std::unique_ptr<grid::daemon::http_server>> start_http(const grid::daemon::http_settings& wanted,
                                                                              ssl_ctx_st* certificate);
  [[nodiscard]] result<void> start_https(const config::property_map& properties,
                                         const Ice::CommunicatorPtr& communicator);
  [[nodiscard]] grid::daemon::http_response health() const;
  [[nodiscard]] grid::daemon::http_response metrics_page() const;

  const std::string name_;
  const std::filesystem::path directory_;
  const grid::daemon::agent_settings& settings_;
  registry_process* const collocated_;
  event_log& log_;
  grid::daemon::passed_sockets inherited_;  ///< the previous process's sockets; set only during `open`
  grid::agent::agent_driver driver_;
  std::optional<grid::agent::machine_watch> machine_;
  grid::agent::agent_front_end front_end_;
  grid::front_end::dns::dns_front_end resolver_;
  std::unique_ptr<grid::daemon::http_server> http_;
  std::unique_ptr<grid::daemon::http_server> https_;
  std::optional<net::tls_files> https_files_;  ///< renews the certificate of `https_`
  std::unique_ptr<grid::front_end::dns::dns_server> dns_;
};

}  // namespace muster::apps
