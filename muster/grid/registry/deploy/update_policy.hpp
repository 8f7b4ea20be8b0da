#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/rollout_log.hpp"

namespace muster::grid::registry {

/// Whether a change of an application stops servers.
enum class restarts : std::uint8_t {
  allowed,    ///< a server restarts even if only its properties change
  staggered,  ///< like `allowed`, but the members of a group restart one at a time (restart_check.hpp)
  avoided,    ///< if only a server's properties change, it keeps running and gets the new values
  refused,    ///< like `avoided`, but a change that would stop a server is refused (restart_check.hpp)
};

struct update_policy {
  registry::restarts restarts{restarts::allowed};
  /// If true, the change fails unless each connected node confirms that all of the application's servers match the
  /// descriptor. With `allowed` and `staggered`, that includes the properties with which their processes were started.
  bool is_reviewed{false};
  /// If true, adding or syncing an application fails unless the affected servers that should run become active and pass
  /// their checks.
  bool waits{false};
  /// If set, a sync runs as a rolling update. Each server is out of service discovery for this long before it stops.
  std::optional<duration> rolling_delay{};
  /// If true, a sync fails while this master runs a rollout of the application. If false, the sync ends that rollout.
  bool spares_rollout{false};
  /// With `waits` or `rolling_delay`: how long each server must keep passing its health check.
  duration stable_time{};
  /// With `waits` or `rolling_delay`: the servers of a node that is down are skipped. A rollout may then also restart
  /// the last available instance of a service.
  bool allows_down_nodes{false};
  /// If set, the change fails unless the application's version tag (`tag_of`) still has this value.
  std::optional<std::string> expected_tag{};
  /// The nodes keep the data of the servers that the change removes.
  bool keeps_data{false};
  catalog::rollout_kind rollout_kind{};
  /// The id of the new rollout, by which the caller can find it again after a failover. If it is empty, the master
  /// chooses an id.
  std::string rollout_id{};
  /// If set, it becomes the application's strategy when the change succeeds.
  std::optional<catalog::update_strategy> strategy{};

  /// Returns the update strategy to store with the application when `target` is deployed, if any. `stored` is the
  /// current application, or null for a new one.
  [[nodiscard]] std::optional<catalog::update_strategy> strategy_to_store(
      const catalog::application* stored, const IceGrid::ApplicationDescriptor& target) const;
  /// Fails with `conflict` if `expected_tag` is set and differs from the application's tag. `stored` is null if the
  /// application does not exist.
  [[nodiscard]] result<void> check_tag(const std::string& name, const catalog::application* stored) const;
};

/// A version tag that changes with each change of the application's descriptor. Returns "none" for null.
[[nodiscard]] std::string tag_of(const catalog::application* stored);

}  // namespace muster::grid::registry
