#pragma once

#include <Ice/Ice.h>
#include <atomic>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include "muster/config/property_map.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/grid/ice/locate/registry_host.hpp"
#include "muster/grid/ice/migration/icegrid_bridge.hpp"
#include "muster/grid/ice/migration/import_state.hpp"
#include "muster/grid/ice/migration/server_repairs.hpp"
#include "muster/grid/registry/replica_runtime.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Keeps the data that was imported from IceGrid up to date at a running replica. It makes the nodes disable the
/// servers that were disabled in IceGrid. During a migration it also polls IceGrid, copies its changes, and reports
/// problems to the replica.
class icegrid_sync {
 public:
  /// Starts the synchronization. Returns null if there is no migration and no server to disable. `bridge` is null
  /// except during a migration. Call this before the service starts.
  [[nodiscard]] static result<std::unique_ptr<icegrid_sync>> start(const std::filesystem::path& database_directory,
                                                                   const config::property_map& properties,
                                                                   icegrid_bridge* bridge,
                                                                   registry::replica_runtime& runtime,
                                                                   const registry_host& host, event_log& log);
  icegrid_sync(const icegrid_sync&) = delete;
  icegrid_sync& operator=(const icegrid_sync&) = delete;
  ~icegrid_sync();

 private:
  icegrid_sync(std::filesystem::path directory, icegrid_bridge* bridge, registry::replica_runtime& runtime,
               const registry_host& host, event_log& log)
      : directory_{std::move(directory)}, bridge_{bridge}, runtime_{runtime}, host_{host}, log_{log} {}

  void keep_reporting();
  void keep_following();
  [[nodiscard]] result<void> read_icegrid(import_state& imported);
  [[nodiscard]] result<void> repeat_changes(dynamic_entries& last_read, const dynamic_entries& now_read);
  [[nodiscard]] result<void> propose(catalog::change change, const std::string& adapter = {});
  [[nodiscard]] result<void> repair_servers(const import_state& imported, server_states& seen);
  [[nodiscard]] result<void> check_stock_master() const;
  void drop_settled_servers(import_state& imported);

  const std::filesystem::path directory_;
  icegrid_bridge* const bridge_;
  registry::replica_runtime& runtime_;
  const registry_host& host_;
  event_log& log_;
  std::atomic<bool> is_stopping_{false};
  std::atomic<std::shared_ptr<const std::string>> status_message_{std::make_shared<const std::string>()};
  Ice::CommunicatorPtr communicator_;
  std::string logged_status_message_;  ///< the problem that was seen last; used only on the strand `reporter_`
  // Only `follower_` uses these members. That strand makes blocking calls.
  std::optional<import_state> imported_;
  server_repairs repairs_;
  std::optional<admin_client> session_;
  std::map<std::string, instant> reported_since_;  ///< when a node first reported each disabled server as enabled
  instant next_read_at_{};
  os::strand follower_{{.name = "icegrid import"}};
  os::strand reporter_{{.name = "icegrid report"}};
};

}  // namespace muster::grid::ice
