#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/daemon/port_watch.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/ice/locate/icegrid_client.hpp"
#include "muster/grid/ice/locate/registry_filters.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

struct registry_host_options {
  daemon::registry_settings settings;
  std::string host_name;  ///< the machine's name, which administrators see
  std::uint64_t seed{};   ///< for the random choices in load balancing and in queries
  /// Each user's account, from IceGrid.Registry.UserAccounts. If unset, no `RegistryUserAccountMapper` is served.
  std::optional<std::map<std::string, std::string, std::less<>>> user_accounts;
  std::shared_ptr<registry_filters> filters;  ///< null if no plug-in can add filters
  icegrid_client* icegrid{nullptr};           ///< set during a migration from IceGrid; must outlive the communicator
};

/// The argument of the functions in `registry_host::callbacks::add_servants`. While they run, only the `internal`
/// adapter takes requests. Everything here outlives the servants that they add.
struct servant_context {
  const daemon::registry_settings& settings;
  Ice::CommunicatorPtr communicator;
  registry::replica_runtime& runtime;
  Ice::ObjectAdapterPtr client;
  Ice::ObjectAdapterPtr server;
  Ice::ObjectAdapterPtr internal;
  Ice::ObjectAdapterPtr session_manager;        ///< null if its endpoints are not configured
  Ice::ObjectAdapterPtr admin_session_manager;  ///< null if its endpoints are not configured
  /// This replica's own locator. It resolves indirect proxies that clients pass in.
  std::shared_ptr<Ice::LocatorPrx> locator;
  /// Runs slow work on a background thread, which is neither a dispatch thread nor the service's strand.
  executor& background;
  event_log& log;
};

/// The object adapters of one replica, with their servants.
///
///     make -> attach(service) -> start -> on_serving (from the service) -> open -> … -> close
///
/// The internal adapter binds its port in `make` and takes requests after `start`. The adapters for clients, servers
/// and session managers are made once the replica has data to answer from, which `registry::replica_runtime` reports
/// with `on_serving`, and during a migration once it has reached IceGrid. Until then a client's connection is refused,
/// and the client tries the next replica. Making adapters resolves names and binds ports, so it happens on the
/// background thread. While no replica has data, the client endpoints have only a `bootstrap_servant`.
class registry_host final : public registry::listener {
 public:
  /// The host's dependencies (not network ports).
  struct ports {
    /// The adapters are made on this executor, because making them is too slow for the service's strand.
    executor& background;
    event_log& log;
    daemon::metrics::registry_metrics& metrics;
  };

  struct callbacks {
    /// These functions add more servants, such as those for administration, before clients are served. They run on the
    /// background thread. If one returns an error, the process exits.
    std::vector<std::function<result<void>(const servant_context&)>> add_servants;
    /// Called on the background thread once the replica serves clients.
    std::function<void()> on_ready;
    /// Called when the process must exit. `message` describes the failure, and is empty for a clean shutdown. The
    /// callback runs on any thread, perhaps more than once, and must not block.
    std::function<void(std::string message)> on_end;
  };

  /// Binds the port of the internal adapter. If that fails, the error is `unavailable`, and its message names
  /// `IceGrid.Registry.Internal.Endpoints`.
  [[nodiscard]] static result<std::unique_ptr<registry_host>> make(Ice::CommunicatorPtr communicator,
                                                                   registry_host_options options, ports dependencies,
                                                                   callbacks handlers);
  ~registry_host() override;

  /// The servants for other replicas and for nodes are added to this adapter before `start`.
  [[nodiscard]] const Ice::ObjectAdapterPtr& internal_adapter() const noexcept { return internal_; }
  /// Where this replica can be reached now, for `replica_runtime_options::own_report`. Until the other adapters are
  /// made, only the internal endpoints are set.
  [[nodiscard]] registry::replica_report endpoints() const;

  /// Sets the service that the servants use. Call this once, before `start`.
  void attach(registry::replica_runtime& runtime) noexcept { runtime_ = &runtime; }
  /// Starts to accept requests from other replicas.
  void start();
  /// Refreshes the published endpoints, so that endpoints configured without a host publish the machine's current
  /// addresses. Call this on the background thread.
  void publish_current_addresses();
  /// Closes the adapters for clients and servers, so that these programs try other replicas. Does not wait for requests
  /// in progress: the service answers them when it stops. Other replicas stay connected until the communicator is
  /// destroyed, so that the service can end its sessions with them cleanly. Any thread may call it, even more than
  /// once.
  void close();

  /// Whether the replica accepts requests from clients. Any thread may call it.
  [[nodiscard]] bool is_open() const noexcept { return is_open_; }

  void on_serving() override;
  void on_awaits_bootstrap(bool awaits) override;
  void on_exit_required(std::string message) override;

 private:
  registry_host(Ice::CommunicatorPtr communicator, registry_host_options options, ports dependencies,
                callbacks handlers);

  [[nodiscard]] result<void> make_internal_adapter();
  void report_endpoints();
  void open_for_bootstrap();
  Ice::ObjectAdapterPtr replace_bootstrap(Ice::ObjectAdapterPtr adapter);
  void open();
  void activate_adapters();
  /// Makes the process exit, unless the current exception was only caused by a shutdown. Call this in a `catch` block.
  void exit_unless_closed();
  [[nodiscard]] result<void> make_adapters();
  void add_own_servants();
  void open_discovery();
  [[nodiscard]] bool is_closed() const;
  [[nodiscard]] result<Ice::ObjectAdapterPtr> make_adapter(const std::string& name, bool is_enabled);

  const Ice::CommunicatorPtr communicator_;
  const registry_host_options options_;
  std::atomic<bool> is_open_{false};
  executor& background_;
  event_log& log_;
  daemon::metrics::registry_metrics& metrics_;
  const std::shared_ptr<registry_filters> filters_;
  const callbacks callbacks_;
  registry::replica_runtime* runtime_{nullptr};

  daemon::port_watch port_watch_{log_};
  Ice::ObjectAdapterPtr internal_;
  /// The temporary client adapter of an empty replica that waits to bootstrap a grid. Only the background thread uses
  /// it.
  Ice::ObjectAdapterPtr bootstrap_servant_;

  // No other lock of this program is taken under it, but calls to Ice's adapters take Ice's locks.
  mutable checked_mutex mutex_;
  bool is_closed_ MUSTER_GUARDED_BY(mutex_){false};
  // Only the background thread changes the adapters, under `mutex_`. That thread reads them without the lock.
  Ice::ObjectAdapterPtr client_;
  Ice::ObjectAdapterPtr server_;
  Ice::ObjectAdapterPtr session_manager_;
  Ice::ObjectAdapterPtr admin_session_manager_;
  Ice::ObjectAdapterPtr discovery_;
};

}  // namespace muster::grid::ice
