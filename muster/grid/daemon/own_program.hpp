#pragma once

#include <sys/resource.h>

#include <filesystem>
#include <string>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::os {

/// How this process was started, so that it can replace itself with the program that is installed there later.
class own_program {
 public:
  /// Call it before the process starts a thread, or changes its directory or its limits.
  own_program();

  /// Whether `replace` has started this program.
  [[nodiscard]] bool is_successor() const noexcept { return is_successor_; }
  [[nodiscard]] bool is_in_first_directory() const;
  /// Fails if the program cannot be executed.
  [[nodiscard]] result<void> check() const;
  /// Returns only if it fails. The process keeps its id, its children, its standard streams and its blocked signals.
  [[nodiscard]] error replace() const;

 private:
  std::filesystem::path directory_;
  std::filesystem::path path_;  ///< links are not resolved, because an upgrade may change one
  std::vector<std::string> arguments_;
  std::vector<std::string> variables_;
  rlimit open_files_{};
  bool is_successor_{false};
};

}  // namespace muster::os
