#pragma once

#include <vector>

#include "muster/os/processes/account.hpp"
#include "muster/os/processes/core_dumps.hpp"

namespace muster::os {

/// While this object exists, the calling thread opens files with the rights of another account. The process must run as
/// root.
class file_rights {
 public:
  explicit file_rights(const account& user);
  file_rights(const file_rights&) = delete;
  file_rights& operator=(const file_rights&) = delete;
  ~file_rights();

  /// False if the system has refused the switch.
  [[nodiscard]] bool are_in_effect() const noexcept { return are_in_effect_; }

 private:
  core_dumps_restored core_dumps_;
  std::vector<gid_t> own_groups_;
  bool are_in_effect_{false};
};

}  // namespace muster::os
