#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "muster/base/event.hpp"

namespace muster::grid::replication {

/// How full a database and its disk are. The *map* is LMDB's memory map, whose size limits the database.
struct storage_usage {
  std::uint64_t used_bytes = 0;               ///< the total size of the pages in use
  std::uint64_t map_bytes = 0;                ///< the current size of the map
  std::uint64_t map_limit_bytes = 0;          ///< the size up to which the map grows
  std::uint64_t reserved_bytes = 0;           ///< the part of `map_limit_bytes` that is kept for deletions
  std::uint64_t file_bytes = 0;               ///< the data file's length; it never shrinks (a backup may be smaller)
  std::uint64_t disk_free_bytes = 0;          ///< the disk space available to unprivileged users
  std::uint64_t commits = 0;                  ///< successful commits since the store was opened
  std::uint64_t commits_refused_as_full = 0;  ///< commits refused because the map or the disk was full
};

/// Warns when the map or the disk fills up: once at `warn_percent`, once at 90 percent and once at 95 percent. For the
/// map, 100 percent is `map_limit_bytes` minus `reserved_bytes`. For the disk, it is the size of the data file plus the
/// free space. A threshold is reported again only after the usage has fallen well below it.
class storage_watch {
 public:
  storage_watch(std::string database, unsigned warn_percent, std::function<void(const muster::event&)> report);

  void update(const storage_usage& usage);

 private:
  struct gauge {
    std::string_view name;
    std::size_t reported_thresholds = 0;  ///< how many of `thresholds_` were reported
  };
  void update(gauge& resource, std::uint64_t used, std::uint64_t limit);

  std::string database_;
  std::array<unsigned, 3> thresholds_;
  std::function<void(const muster::event&)> report_;
  gauge map_{"map"};
  gauge disk_{"disk"};
};

}  // namespace muster::grid::replication
