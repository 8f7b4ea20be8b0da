#pragma once

#include <optional>
#include <string>

#include "muster/grid/replication/master/leader.hpp"
#include "muster/grid/replication/recovery/database_copy.hpp"
#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/startup/starter.hpp"

namespace muster::replication {

/// The parts of a running replica that replaces its database by another replica's, and the steps that `homecoming` and
/// `rejoining` share.
struct copy_parts {
  shared_state& shared;
  log_shipper& shipper;
  replication::starter& starter;
  std::optional<replication::leader>& leader;
  std::optional<replication::follower>& follower;
  std::optional<database_copy>& copier;

  /// Whether it could leave its role now.
  [[nodiscard]] bool is_idle() const;
  /// Ends all sessions, and enters the phase `copying`.
  void leave_role(const std::string& reason) const;
  /// After a copy of another grid's database.
  void adopt_replicas_of_copy(instant now) const;
};

}  // namespace muster::replication
