#include "apps/commands/operate/terminal.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>

namespace muster::apps::operate {
namespace {

std::string_view environment_value(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::size_t width_of(const table_cell& cell) {
  const auto starts_character = [](unsigned char c) { return (c & 0xc0U) != 0x80U; };
  return std::max<std::size_t>(1,
                               static_cast<std::size_t>(std::ranges::count_if(printable(cell.text), starts_character)));
}

}  // namespace

bool is_terminal() {
  static const bool answer = ::isatty(STDOUT_FILENO) == 1 && environment_value("TERM") != "dumb";
  return answer;
}

std::string painted(std::string_view text, colour wanted) {
  if (wanted == colour::plain || !is_terminal() || !environment_value("NO_COLOR").empty()) return printable(text);
  return fmt::format("\033[{}m{}\033[0m", static_cast<int>(wanted), printable(text));
}

std::string aligned(const table& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], width_of(row[i]));
  }
  std::string out;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      out += row[i].text.empty() ? "-" : painted(row[i].text, row[i].colour);
      if (i + 1 < row.size()) out.append(widths[i] - width_of(row[i]) + 2, ' ');
    }
    out += '\n';
  }
  return out;
}

std::string age_text(std::int64_t seconds) {
  for (const auto& [unit_s, letter] : {std::pair{86'400, 'd'}, std::pair{3600, 'h'}, std::pair{60, 'm'}}) {
    if (seconds / unit_s >= 2) return fmt::format("{}{}", seconds / unit_s, letter);
  }
  return fmt::format("{}s", seconds);
}

void show_progress(std::string_view text) {
  if (is_terminal() && ::isatty(STDERR_FILENO) == 1) fmt::print(stderr, "\r\033[K{}", printable(text));
}

bool pause_while_read(std::chrono::milliseconds time) {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return std::fflush(stdout) == 0 && ::poll(&output, 1, static_cast<int>(time.count())) <= 0;
}

}  // namespace muster::apps::operate
