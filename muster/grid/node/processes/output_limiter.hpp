#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/os/strand.hpp"

namespace muster::os {

/// Bounds the files `<server>.out` and `<server>.err`. Each second it moves the content of those that are too large to
/// `<name>.1`. It copies and truncates, because a server keeps its files open, also while no node runs. It has its own
/// thread, because a disk may hang.
class output_limiter {
 public:
  /// `servers` has a directory for each server, and outlives this object. `on_loss` is called when a copy fails.
  output_limiter(std::string output_directory, const directory& servers, std::uint64_t bytes_max,
                 std::function<void(const error&)> on_loss);

  /// A server with Ice keeps writing to its files after an operator has deleted or moved them. Between these two calls,
  /// the limiter moves that output to new files under the old names.
  void follow(const std::string& server);
  void forget(const std::string& server);

 private:
  struct held_file {
    file_descriptor file;
    std::optional<off_t> size_when_gone{};
  };

  void bring_back(const std::string& name, held_file& held) const;
  void look();
  /// Returns whether the file was too large.
  bool limit(const directory& logs, const std::string& name) const;

  const std::string output_directory_;
  const directory& servers_;
  const std::uint64_t bytes_max_;
  const std::function<void(const error&)> on_loss_;
  std::map<std::string, held_file> held_;  ///< by file name; used only on the strand
  strand strand_{{.name = "output"}};
};

}  // namespace muster::os
