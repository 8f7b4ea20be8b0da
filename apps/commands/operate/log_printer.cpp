#include "apps/commands/operate/log_printer.hpp"

#include <cstdio>
#include <tuple>
#include <utility>

#include "apps/commands/operate/terminal.hpp"
#include "muster/base/json_output.hpp"

namespace muster::apps::operate {

void log_printer::print(const std::string& server, log_line& line, bool has_ended) {
  if (options_.writes_json) {
    if (!has_ended || line.lacks_beginning) return;
    json::object out{{"server", server}, {"file", line.file}, {"line", line.text}};
    if (!line.time.empty()) out["time"] = line.time;
    return fmt::print("{}\n", serialize_json(out));
  }
  const auto shown_bytes = std::exchange(line.shown_bytes, line.text.size());
  const auto text = line.text.substr(shown_bytes);
  const bool continues = open_line_ == &line && shown_bytes != 0;
  if (shown_bytes != 0 && text.empty() && !(continues && has_ended)) return;
  if (open_line_ != nullptr && !continues) fmt::print("\n");
  if (line.time.empty()) announce_file(server, line.file);
  std::string out;
  if (!continues && names_servers_) out += painted(server, colour::bold) + " | ";
  if (!continues && options_.shows_times && !line.time.empty()) out += line.time + ' ';
  fmt::print("{}{}{}", out, is_terminal() ? printable(text) : text, has_ended ? "\n" : "");
  open_line_ = has_ended ? nullptr : &line;
}

void log_printer::announce_file(const std::string& server, const std::string& file) {
  const auto previous = std::exchange(last_file_of_[server], file);
  if (previous.empty() || previous == file) return;
  std::ignore = std::fflush(stdout);
  fmt::print(stderr, "--- {} of {}: a separate file, not in the order of time with {} ---\n", file, printable(server),
             previous);
}

}  // namespace muster::apps::operate
