#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::os {

/// Reads lines from a file descriptor on its own thread and passes them to a callback, without the line feed. To limit
/// memory, it pauses while the callback's owner (the *consumer*) holds `lines_max` lines; see `line::permit`.
class line_reader {
 public:
  struct line {
    std::size_t number{0};  ///< counts from 1
    std::string text;       ///< empty if the line exceeded `line_bytes_max`
    bool is_too_long{false};
    std::shared_ptr<const void> permit{};  ///< the line counts towards `lines_max` while a copy of this pointer exists
  };
  struct options {
    int fd{0};  ///< the caller keeps ownership
    std::size_t line_bytes_max{std::size_t{64} * 1024};
    std::size_t lines_max{1024};
    /// Called for each line, including any text after the last line feed. Like `on_end`, it runs on the reader's
    /// thread.
    std::function<void(line)> on_line{};
    std::function<void()> on_end{};  ///< called at the end of the input, or after a read error
  };

  [[nodiscard]] static result<std::unique_ptr<line_reader>> start(options settings);
  line_reader(const line_reader&) = delete;
  line_reader& operator=(const line_reader&) = delete;
  /// Stops the reader's thread. No callback runs after the destructor returns.
  ~line_reader();

 private:
  line_reader(options settings, file_descriptor stop_fd);
  void run();
  /// Waits until fewer than `lines_max` lines are in use, and then calls `on_line`. Returns false if the reader is
  /// stopping.
  [[nodiscard]] bool deliver(std::string text, bool is_too_long);

  /// Counts the delivered lines that are still in use. Each line co-owns this struct through its `permit`, because a
  /// line may outlive the reader.
  struct flow_control {
    checked_mutex mutex;
    std::condition_variable changed;
    std::size_t lines_held MUSTER_GUARDED_BY(mutex){0};
    bool is_stopping MUSTER_GUARDED_BY(mutex){false};
  };

  const options options_;
  const file_descriptor stop_fd_;  // an eventfd that stops the thread
  std::size_t line_number_{0};     // used only by the reader's thread

  const std::shared_ptr<flow_control> flow_{std::make_shared<flow_control>()};

  std::thread thread_;
};

}  // namespace muster::os
