#pragma once

#include <map>
#include <string>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/log_lines.hpp"

namespace muster::apps::operate {

/// Prints the lines of several servers' files, as text or as JSON.
class log_printer {
 public:
  explicit log_printer(const command_line& options) : options_{options} {}

  /// Prefixes each following line of text output with its server's id.
  void name_servers() noexcept { names_servers_ = true; }
  /// Prints a line. Text output also shows an unfinished line, while JSON output has only complete lines.
  void print(const std::string& server, log_line& line, bool has_ended);

 private:
  /// Says on stderr that the lines of another file begin, because their place does not tell when they were written.
  void announce_file(const std::string& server, const std::string& file);

  const command_line& options_;
  std::map<std::string, std::string> last_file_of_;  ///< by server
  bool names_servers_{false};
  const log_line* open_line_{nullptr};  ///< the line printed last, if it is unfinished
};

}  // namespace muster::apps::operate
