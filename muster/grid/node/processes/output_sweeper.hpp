#pragma once

#include <chrono>
#include <string>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::node::processes {

/// Deletes the output files of servers that the node no longer has. It has its own thread, because a disk may hang.
class output_sweeper {
 public:
  /// `servers` has a directory for each server, and outlives this object. A file is deleted when it has not changed for
  /// `kept_time`.
  output_sweeper(std::string output_directory, const directory& servers, std::chrono::seconds kept_time);

  /// Starts the retention time of the server's output files. Call it before deleting the server's directory. Any thread
  /// may call it.
  void note_removal(const std::string& server) const;

 private:
  void sweep();

  const std::string output_directory_;
  const directory& servers_;
  const std::chrono::seconds kept_time_;
  os::strand strand_{{.name = "sweeper"}};
};

}  // namespace muster::grid::node::processes
