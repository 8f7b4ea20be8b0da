#pragma once

#include <string>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/log_lines.hpp"

namespace muster::apps::operate {

/// Prints the lines of several servers' files, as text or as JSON.
class log_printer {
 public:
  explicit log_printer(const command_line& options) : options_{options} {}

  /// From now on, each line of text begins with its server.
  void name_servers() noexcept { names_servers_ = true; }
  /// Text shows a line that has not ended as far as it goes. JSON has only whole lines.
  void print(const std::string& server, log_line& line, bool has_ended);

 private:
  const command_line& options_;
  bool names_servers_{false};
  const log_line* open_line_{nullptr};  ///< the unfinished line that is the last output
};

}  // namespace muster::apps::operate
