#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/base/result.hpp"
#include "muster/config/programs/registry_settings.hpp"
#include "muster/metrics/registry_metrics.hpp"
#include "muster/registry/service.hpp"

namespace muster::ice {

struct registry_host_options {
  config::registry_settings settings;
  std::string host_name;  ///< the machine's name, which administrators see
  std::uint64_t seed{};   ///< of the random choices among replicas of equal rank
  /// The accounts of IceGrid.Registry.UserAccounts, by user. Without them there is no `RegistryUserAccountMapper`.
  std::optional<std::map<std::string, std::string, std::less<>>> user_accounts;
};

/// The adapters of a replica that is about to serve clients, for code that adds servants of its own, such as
/// administration. Everything here outlives those servants.
struct open_adapters {
  const config::registry_settings& settings;
  Ice::CommunicatorPtr communicator;
  registry::service& service;
  Ice::ObjectAdapterPtr client;
  Ice::ObjectAdapterPtr server;
  Ice::ObjectAdapterPtr internal;
  Ice::ObjectAdapterPtr session_manager;        ///< null where not configured
  Ice::ObjectAdapterPtr admin_session_manager;  ///< null where not configured
  /// This replica's own locator. It resolves indirect proxies that clients pass in.
  std::shared_ptr<Ice::LocatorPrx> locator;
  /// For work that may take a while: its thread is neither a dispatch thread nor the service's strand.
  executor& shell;
  event_log& log;
};

/// The object adapters of one replica, with their servants.
///
///     make -> attach(service) -> start -> on_serving (from the service) -> open -> … -> close
///
/// The internal adapter binds its port in `make` and takes requests after `start`. The adapters for clients, servers
/// and session managers are made once the service has something to serve. Until then a client is refused its connection
/// and tries the next replica. Making adapters resolves names and binds ports, so it happens on the shell's executor.
class registry_host final : public registry::listener {
 public:
  struct ports {
    /// Makes the adapters. That may take a while, so this is not the service's strand.
    executor& shell;
    event_log& log;
    metrics::registry_metrics& metrics;
  };

  struct callbacks {
    /// Add further servants before the adapters take requests. An error ends the process. Called on the shell.
    std::vector<std::function<result<void>(const open_adapters&)>> add_servants;
    /// The replica serves clients now. Called on the shell.
    std::function<void()> on_ready;
    /// The process has to end. An empty sentence means a clean end; else it names the failure. Called on any thread,
    /// perhaps more than once; must not block.
    std::function<void(std::string sentence)> on_end;
  };

  /// Binds the port of the internal adapter. `unavailable` names the property in one line.
  [[nodiscard]] static result<std::unique_ptr<registry_host>> make(Ice::CommunicatorPtr communicator,
                                                                   registry_host_options options, ports environment,
                                                                   callbacks handlers);
  ~registry_host() override;

  /// The transport adds its servant to this adapter before `start`.
  [[nodiscard]] const Ice::ObjectAdapterPtr& internal_adapter() const noexcept { return internal_; }
  /// Where this replica can be reached now, for `service_options::own`. At first only at its internal endpoints.
  [[nodiscard]] registry::replica_endpoints endpoints() const;

  /// Once, before `start`.
  void attach(registry::service& service) noexcept { service_ = &service; }
  /// Takes requests of other replicas.
  void start();
  /// Closes the adapters for clients and servers, which then turn to other replicas. Does not wait for requests in
  /// progress: the service answers them when it stops. Other replicas stay connected until the communicator is
  /// destroyed, so that the service can end its sessions with them cleanly. Any thread; safe to repeat.
  void close();

  /// Whether the replica takes requests of clients. Any thread.
  [[nodiscard]] bool is_open() const noexcept { return open_; }

  void on_serving() override;
  void on_must_end(std::string sentence) override;

 private:
  registry_host(Ice::CommunicatorPtr communicator, registry_host_options options, ports environment,
                callbacks handlers);

  [[nodiscard]] result<void> make_internal();
  void open();
  void activate_adapters();
  /// To be called in a `catch` block. Ends the process because of the caught exception, unless `close` caused it.
  void end_unless_closed();
  [[nodiscard]] result<void> make_adapters();
  void add_own_servants();
  void open_discovery();
  [[nodiscard]] bool is_closed() const;
  [[nodiscard]] result<Ice::ObjectAdapterPtr> make_adapter(const std::string& name, bool is_wanted);

  const Ice::CommunicatorPtr communicator_;
  const registry_host_options options_;
  std::atomic<bool> open_{false};
  executor& shell_;
  event_log& log_;
  metrics::registry_metrics& metrics_;
  const callbacks callbacks_;
  registry::service* service_{nullptr};

  Ice::ObjectAdapterPtr internal_;

  // Guards the adapters, which `close` reads while the shell makes them. No other lock is taken under it.
  mutable std::mutex mutex_;
  bool closed_{false};
  Ice::ObjectAdapterPtr client_;
  Ice::ObjectAdapterPtr server_;
  Ice::ObjectAdapterPtr session_manager_;
  Ice::ObjectAdapterPtr admin_session_manager_;
  Ice::ObjectAdapterPtr discovery_;
};

}  // namespace muster::ice
