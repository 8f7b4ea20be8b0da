#pragma once

#include <string>

#include "apps/commands/operate/api_client.hpp"
#include "muster/base/base64.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/registry/replica/backup.hpp"

namespace muster::apps::backup {

/// Downloads a snapshot of a replica's data. The replica holds the snapshot from `begin` to `end`.
class download {
 public:
  explicit download(const operate::api_client& source) : source_{source} {}

  /// Takes the snapshot at the master, or with `may_be_stale` at any replica, and returns its metadata.
  [[nodiscard]] result<boost::json::value> begin(bool may_be_stale) {
    place_ = {{"stale", may_be_stale ? "true" : "false"}};
    return source_.call("POST", {"backups", id_}, place_);
  }
  [[nodiscard]] result<void> read(const grid::registry::row_sink& take) const {
    const auto rows_of = [](const boost::json::value& part) { return bytes_from_base64(operate::field(part, "rows")); };
    return grid::registry::read_row_stream(
        [&] { return source_.call("GET", {"backups", id_}, place_).transform(rows_of); }, take);
  }
  /// Releases the snapshot. With `is_saved`, the replica logs an event. It also updates its last-backup metric, unless
  /// the snapshot was taken with `may_be_stale`.
  void end(bool is_saved) const {
    (void)source_.call("DELETE", {"backups", id_}, {place_.front(), {"saved", is_saved ? "true" : "false"}});
  }

 private:
  const operate::api_client& source_;
  const std::string id_{grid::daemon::hash_of_token(grid::daemon::make_bearer_token())};
  operate::pairs place_;
};

}  // namespace muster::apps::backup
