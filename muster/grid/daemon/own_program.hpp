#pragma once

#include <sys/resource.h>

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"

namespace muster::grid::daemon {

/// Lets a daemon reload by replacing itself with the binary that is now installed at its path. Records the path,
/// arguments, environment and working directory with which the process was started.
class own_program {
 public:
  /// Construct this object before the process starts a thread, or changes its directory or its limits.
  own_program();

  /// Whether this program was started by a reload (`replace`).
  [[nodiscard]] bool is_successor() const noexcept { return is_successor_; }
  /// Whether this is a *trial run*, which `ask` starts to check the configuration before a reload. Call it before the
  /// constructor.
  [[nodiscard]] static bool is_on_trial();
  /// Whether this program was started by a reload (`replace`) or as a trial run (`ask`). Call it before the
  /// constructor.
  [[nodiscard]] static bool has_predecessor();

  /// In a trial run before a reload: the TCP ports on which the running daemon listens.
  [[nodiscard]] static std::set<std::uint16_t> ports_of_parent();

  /// In a trial run before a reload: whether the running daemon's certificate is unusable.
  [[nodiscard]] static bool has_parent_unusable_certificate();

  /// In a trial run before a reload: `running_certificate::trusted_chain`.
  [[nodiscard]] static std::string chain_of_parent();

  /// What a trial run needs to know about the certificate that the running daemon uses.
  struct running_certificate {
    bool is_unusable;
    std::string trusted_chain;  ///< in PEM; set only if the new CAs must still accept this chain
  };

  enum class question : std::uint8_t {
    version,
    configuration,  ///< the child gets this process's arguments, and only checks whether it could start
  };
  /// Runs the installed program, and returns the last line of its standard output and error. Fails if it cannot be
  /// executed. Also kills it and fails if its output has not ended after 20 s, or if this process gets SIGTERM or
  /// SIGINT meanwhile.
  [[nodiscard]] result<std::string> ask(question asked, const running_certificate& certificate = {}) const;
  /// Replaces this program with the installed one, and returns only on failure. The process keeps its id, its children,
  /// its standard streams and its blocked signals.
  [[nodiscard]] error replace(passed_sockets sockets) const;

 private:
  std::filesystem::path directory_;
  std::filesystem::path path_;  ///< the binary's path; symlinks are not resolved, because an upgrade may change them
  std::vector<std::string> arguments_;
  std::vector<std::string> variables_;
  rlimit open_files_{};
  bool is_successor_{false};
};

}  // namespace muster::grid::daemon
