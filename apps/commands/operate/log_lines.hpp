#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace muster::apps::operate {

struct log_line {
  std::string file{};  ///< the log file's name, or `stdout` or `stderr` for a line from a journal
  std::string time{};  ///< the timestamp; only lines from a journal have one
  std::string text{};
  bool lacks_beginning{false};
  std::size_t shown_bytes{0};  ///< how much of `text` has already been printed
};

/// Assembles the chunks of one log file into lines. A journal is a file that interleaves stdout and stderr with
/// timestamps; there, this class also rejoins a line that the other stream has interrupted.
class log_lines {
 public:
  /// Receives each line. An unfinished line is passed again later, as the same object.
  using receiver = std::function<void(log_line& line, bool has_ended)>;

  log_lines(std::string file, receiver take);

  /// Adds a chunk of the file, and passes each completed line to the receiver.
  void add(std::string_view text);
  /// Passes the unfinished lines to the receiver. If `ends_them` is set, they are treated as complete.
  void flush(bool ends_them);

 private:
  /// Consumes a journal entry's prefix, if there is one. Returns false if it needs more text to decide.
  [[nodiscard]] bool take_lead(std::string_view& rest);
  void end(log_line& line);

  const bool is_journal_;
  const receiver take_;
  std::map<std::string, log_line> lines_;  ///< by `log_line::file`
  std::string current_;
  std::string unread_;
  bool is_at_line_start_{true};
};

}  // namespace muster::apps::operate
