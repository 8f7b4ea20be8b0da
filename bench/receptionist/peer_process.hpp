#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "bench/processes.hpp"

namespace muster::bench {

/// A child process that reads one command per line and answers each with one line: "ok" and numbers, or "error" and a
/// reason. The functions that read an answer throw on "error".
class peer_process {
 public:
  peer_process(std::string name, const std::vector<std::string>& command, const std::filesystem::path& log);
  ~peer_process();
  peer_process(const peer_process&) = delete;
  peer_process& operator=(const peer_process&) = delete;

  void send_line(std::string_view line);
  /// Reads the answer to the last command. Throws if none comes within a minute.
  [[nodiscard]] std::vector<std::int64_t> read_answer();
  std::vector<std::int64_t> ask(std::string_view line) {
    send_line(line);
    return read_answer();
  }
  /// For commands that answer with text.
  [[nodiscard]] std::string ask_text(std::string_view line);

  [[nodiscard]] process& child() noexcept { return process_; }

 private:
  struct pipes {
    pipes();
    int to_child[2] = {-1, -1};
    int from_child[2] = {-1, -1};
  };

  [[nodiscard]] std::string read_line();
  [[noreturn]] void throw_error(std::string_view text);

  std::string name_;
  pipes pipes_;
  process process_;
  std::string last_command_;
  std::string unread_;  // received, but not yet returned by `read_line`
};

}  // namespace muster::bench
