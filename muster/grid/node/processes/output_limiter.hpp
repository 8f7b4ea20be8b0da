#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::node::processes {

/// Limits the size of the files `<server>.out` and `<server>.err`. Once a second, it copies each oversized file to
/// `<name>.1` and truncates it. Renaming would not work, because a server keeps its files open, even while no node is
/// running. The limiter has its own thread, because a disk may hang.
///
/// Each pass covers the running servers, and a few of the others in turn, because an operator can start those by hand.
class output_limiter {
 public:
  /// `servers` has a directory for each server, and outlives this object. `on_loss` is called if an oversized file
  /// cannot be copied before it is truncated.
  output_limiter(std::string output_directory, const directory& servers, std::uint64_t bytes_max,
                 std::function<void(const error&)> on_loss);

  /// An Ice server keeps writing to its open files after an operator has deleted or moved them. From `follow` until
  /// `forget`, the limiter moves such output into new files with the original names.
  void follow(const std::string& server);
  void forget(const std::string& server);

 private:
  struct held_file {
    os::file_descriptor file;
    std::optional<off_t> size_when_gone{};
  };

  void recover_moved_output(const std::string& name, held_file& held) const;
  void look();
  /// Rotates the file if it is too large, and returns whether it did.
  bool limit(const directory& logs, const std::string& name) const;

  const std::string output_directory_;
  const directory& servers_;
  const std::uint64_t bytes_max_;
  const std::function<void(const error&)> on_loss_;
  // Only the limiter's thread uses the following containers.
  std::map<std::string, held_file> held_;  ///< the open output files, by name
  /// The servers of the next pass, and whether each runs. One that has exited is included once, for its last output.
  std::map<std::string, bool> is_running_;
  std::vector<std::string> unvisited_;  ///< the installed servers that have not had their turn yet
  os::strand strand_{{.name = "output"}};
};

}  // namespace muster::grid::node::processes
