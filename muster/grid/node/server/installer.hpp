#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// An operation that a server has begun, and the ticket that comes back with its result.
struct pending_step {
  enum class kind : std::uint8_t { none, erasing, erasing_all, mapping, installing, spawning };

  kind what{kind::none};
  std::uint64_t ticket{0};
};

/// Brings a server's files to the desired state: it erases removed data, maps the plan's user to a system account, and
/// installs the plan. `server` decides when each step begins, and reports how it has ended.
class installer {
 public:
  explicit installer(server_effects effects) : effects_{std::move(effects)} {}

  /// Queues the data of an IceBox service for `erase_next`. An empty name means all data of the server.
  void remove_data(std::string service) { data_to_erase_.insert(std::move(service)); }
  [[nodiscard]] bool has_data_to_erase() const noexcept { return !data_to_erase_.empty(); }
  /// Call it only if `has_data_to_erase`. The plan must be installed again afterwards.
  [[nodiscard]] pending_step erase_next();

  /// Begins to install `plan`. If the node maps users, this is the step `mapping`, whose result goes to `install_as`.
  [[nodiscard]] pending_step begin(const shared_plan& plan);
  [[nodiscard]] pending_step install_as(const std::string& account);
  void note_success() noexcept { reported_failure_.clear(); }
  /// Records and logs why the mapping or the installation has failed. While the server `has_process`, the same cause is
  /// logged only once.
  void note_failure(const error& cause, bool has_process);
  /// Makes a failed installation count as not begun, so that it is tried again at once.
  void retry_if_failed() noexcept;
  /// Forgets the installation of a server that is no longer assigned.
  void forget() noexcept;

  /// Whether the last installation was for `plan`. It may still be pending, or have failed.
  [[nodiscard]] bool has_begun(const shared_plan& plan) const noexcept { return plan_ == plan; }
  /// The plan of the last installation. After the mapping, its user is the system account. Null before `begin`.
  [[nodiscard]] const shared_plan& mapped_plan() const noexcept { return mapped_plan_; }
  [[nodiscard]] bool has_failed() const noexcept { return !failure_.empty(); }
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  /// The last error. Unlike `failure`, it stays during the next attempt.
  [[nodiscard]] const std::string& reported_failure() const noexcept { return reported_failure_; }

 private:
  const server_effects effects_;
  std::set<std::string> data_to_erase_;
  shared_plan plan_;
  shared_plan mapped_plan_;
  std::string failure_;
  std::string reported_failure_;
};

}  // namespace muster::grid::node
