#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "muster/base/instant.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::os {

/// Writes lines to a file descriptor on its own thread, so that the caller never waits for a slow reader. The buffer is
/// bounded, and a line that does not fit is refused whole. The writer does not make the file descriptor non-blocking,
/// because another process, such as a shell, may share it.
class line_writer {
 public:
  struct options {
    int fd{1};  ///< the caller keeps ownership
    std::size_t bytes_max{std::size_t{16} * 1024 * 1024};
    /// Called once, on the writer's thread, when a write fails, for example on a closed pipe or a full disk.
    /// From then on the output is *broken*, and nothing more is written.
    std::function<void(int errno_value)> on_broken{};
  };

  [[nodiscard]] static result<std::unique_ptr<line_writer>> start(options settings);
  line_writer(const line_writer&) = delete;
  line_writer& operator=(const line_writer&) = delete;
  /// Drops unwritten lines.
  ~line_writer();

  /// Queues the line with a line feed. Drops it and returns false if the buffer is full or the output is broken.
  [[nodiscard]] bool write(std::string line);
  /// True if no line is queued or being written.
  [[nodiscard]] bool is_empty() const;
  /// Waits at most `timeout` until all lines are written. Returns false on a timeout or if the output is broken.
  bool drain(duration timeout);

 private:
  line_writer(options settings, file_descriptor stop_fd);
  void run();
  [[nodiscard]] bool write_all(const std::string& text);

  const options options_;
  const file_descriptor stop_fd_;  // an eventfd that stops the thread

  mutable checked_mutex mutex_;
  std::condition_variable changed_;
  std::string queued_ MUSTER_GUARDED_BY(mutex_);
  // The size of the batch that the thread has taken from `queued_`.
  std::size_t writing_bytes_ MUSTER_GUARDED_BY(mutex_){0};
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};
  bool is_broken_ MUSTER_GUARDED_BY(mutex_){false};

  std::thread thread_;
};

}  // namespace muster::os
