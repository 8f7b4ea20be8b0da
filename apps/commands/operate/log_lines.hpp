#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace muster::apps::operate {

struct log_line {
  std::string file{};  ///< in a journal, the stream
  std::string time{};  ///< only in a journal
  std::string text{};
  bool lacks_beginning{false};
  std::size_t shown_bytes{0};  ///< for the receiver of unfinished lines
};

/// Assembles the chunks of one log file into lines. In a journal, it also rejoins lines that were interrupted.
class log_lines {
 public:
  /// The line keeps its address from call to call.
  using receiver = std::function<void(log_line& line, bool has_ended)>;

  log_lines(std::string file, receiver take);

  /// Passes on each line that `text` ends.
  void add(std::string_view text);
  /// Passes on the lines that have not ended. With `ends_them`, they count as ended.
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
