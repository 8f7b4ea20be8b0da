#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace muster::apps::operate {

struct log_line {
  /// The log file's name. It is `stdout` or `stderr` if the line comes from a journal, the file that combines both.
  std::string file{};
  std::string time{};  ///< the timestamp; empty unless the line comes from a journal (see `log_lines`)
  std::string text{};
  bool lacks_beginning{false};
  std::size_t shown_bytes{0};  ///< how much of `text` has already been printed
};

/// Assembles the chunks of one log file into lines. A journal is a file that interleaves stdout and stderr with
/// timestamps; there, this class also rejoins a line that the other stream has interrupted.
class log_lines {
 public:
  /// A callback that receives each log line. If a line is unfinished, the same `log_line` object is passed again later.
  using receiver = std::function<void(log_line& line, bool has_ended)>;

  log_lines(std::string file, receiver take);

  /// Adds a chunk of the file, and passes each completed line to the receiver.
  void add(std::string_view text);
  /// Passes the unfinished lines to the receiver. If `ends_them` is set, they are treated as complete.
  void flush(bool ends_them);

 private:
  /// Consumes the prefix with a journal entry's time and stream, if there is one. Returns false if it needs more text
  /// to decide.
  [[nodiscard]] bool take_lead(std::string_view& rest);
  void end(log_line& line);

  const bool is_journal_;
  const receiver take_;
  std::map<std::string, log_line> lines_;  ///< the current line of each file or stream, by its name
  std::string current_;
  std::string unread_;
  bool is_at_line_start_{true};
};

}  // namespace muster::apps::operate
