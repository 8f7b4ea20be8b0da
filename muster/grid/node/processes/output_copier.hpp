#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/mutex.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

/// A node starts its own executable with this name as argv[0], and that process runs `copy_output`.
inline constexpr std::string_view output_copier_name = "output-copier";

/// Asks the `output_copier` to also write a stream to the program's combined log of stdout and stderr (its journal).
struct journal_request {
  std::string path{};  ///< empty if no journal is wanted
  std::uint64_t bytes_max{0};
  bool is_error_output{false};
};

/// Puts a pipe between programs and their output files. Without the pipe, a program that opens /dev/stderr would
/// truncate its output file. A single helper process, the *copier*, copies from all pipes to the files. It outlives the
/// node, and exits when no pipe has a writer left.
///
/// Any thread may call this object. A call waits for the copier for a few seconds at most.
class output_copier {
 public:
  /// `program` is the copier's executable. It must call `copy_output` when its argv[0] is `output_copier_name`.
  explicit output_copier(std::string program) : program_{std::move(program)} {}

  /// Returns the writing end of a pipe whose content goes to `file`, and to the combined log that `journal` names.
  /// Returns `file` itself if the helper process cannot be started.
  [[nodiscard]] os::file_descriptor pipe_to(os::file_descriptor file, const journal_request& journal);
  /// Waits until everything that was written to the pipes before this call has reached the files.
  void flush();

 private:
  [[nodiscard]] bool start() MUSTER_REQUIRES(mutex_);

  const std::string program_;
  checked_mutex mutex_;
  os::file_descriptor socket_ MUSTER_GUARDED_BY(mutex_);  ///< connected to the copier's process, if one runs
};

/// The main function of the copier's process. Its standard output is the socket to the node.
[[nodiscard]] int copy_output();

}  // namespace muster::grid::node::processes
