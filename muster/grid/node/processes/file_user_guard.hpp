#pragma once

#include <vector>

#include "muster/grid/node/processes/account.hpp"
#include "muster/grid/node/processes/core_dump_guard.hpp"

namespace muster::grid::node::processes {

/// While this object exists, the calling thread opens files with the rights of another account. The process must run as
/// root.
class file_user_guard {
 public:
  explicit file_user_guard(const account& user);
  file_user_guard(const file_user_guard&) = delete;
  file_user_guard& operator=(const file_user_guard&) = delete;
  ~file_user_guard();

  /// False if the system has refused the switch to the other account.
  [[nodiscard]] bool is_active() const noexcept { return is_active_; }

 private:
  core_dump_guard core_dumps_;  ///< switching the account makes the kernel disable core dumps; this restores them
  std::vector<gid_t> own_groups_;
  bool is_active_{false};
};

}  // namespace muster::grid::node::processes
