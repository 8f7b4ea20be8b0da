#pragma once

#include <optional>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"

namespace muster::grid::replication {

/// Detects that a slave is partitioned from its master: the master keeps renewing the arbiter's record, but the slave
/// does not hear from it. A master that has just died does not count. Nor does a new master that the slave has had no
/// time to find.
class partition_detector {
 public:
  explicit partition_detector(const options& settings) noexcept : options_{settings} {}

  /// Handles a record that was read from the arbiter by a call that began at `called_at`. `last_contact` is when a
  /// master last counted this slave as active.
  void handle_read(const std::optional<grid_record>& record, instant called_at, instant last_contact, instant now);
  [[nodiscard]] bool is_out_of_reach(instant last_contact, instant now) const noexcept {
    return seen_at_ > last_contact && seen_at_ > now - options_.failover_timeout;
  }

 private:
  const options& options_;
  std::optional<grid_record> previous_;
  instant previous_called_at_{};
  instant term_seen_at_{};
  instant seen_at_{instant::min()};
};

}  // namespace muster::grid::replication
