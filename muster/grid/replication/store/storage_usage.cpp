#include "muster/grid/replication/store/storage_usage.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {
namespace {

/// The usage must fall more than this many percentage points below a threshold before the threshold is reported again.
constexpr unsigned hysteresis_percent = 5;

}  // namespace

storage_watch::storage_watch(std::string database, unsigned warn_percent,
                             std::function<void(const muster::event&)> report)
    : database_{std::move(database)},
      thresholds_{warn_percent, std::max(warn_percent, 90U), std::max(warn_percent, 95U)},
      report_{std::move(report)} {}

void storage_watch::update(const storage_usage& usage) {
  update(map_, usage.used_bytes, usage.map_limit_bytes - usage.reserved_bytes);
  update(disk_, usage.file_bytes, usage.file_bytes + usage.disk_free_bytes);
}

void storage_watch::update(gauge& resource, std::uint64_t used, std::uint64_t limit) {
  if (limit == 0) return;
  const auto percent = static_cast<unsigned>(static_cast<double>(used) * 100.0 / static_cast<double>(limit));
  const auto thresholds_reached = static_cast<std::size_t>(std::count_if(
      thresholds_.begin(), thresholds_.end(), [percent](unsigned threshold) { return percent >= threshold; }));
  if (thresholds_reached > resource.reported_thresholds) {
    resource.reported_thresholds = thresholds_reached;
    if (report_) {
      const std::string_view message =
          &resource == &map_
              ? "the database is nearing its size limit, at which changes are rejected; raise "
                "Muster.Registry.LMDB.MapSizeMax and restart the replica"
              : "the database's disk is filling up, and changes are rejected once it is full; free some space";
      report_(muster::event{severity::warning, "storage_filling"}
                  .with("database", database_)
                  .with("limit", resource.name)
                  .with("used_percent", percent)
                  .with("used_bytes", used)
                  .with("limit_bytes", limit)
                  .with("message", message));
    }
    return;
  }
  while (resource.reported_thresholds > 0 &&
         percent + hysteresis_percent < thresholds_[resource.reported_thresholds - 1]) {
    --resource.reported_thresholds;
  }
}

}  // namespace muster::grid::replication
