#include "apps/commands/operate/terminal.hpp"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "muster/base/mutex.hpp"
#include "muster/os/clock.hpp"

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

struct progress_state {
  basic_checked_mutex<std::recursive_mutex> mutex;
  std::string text MUSTER_GUARDED_BY(mutex);
  instant since MUSTER_GUARDED_BY(mutex){instant_never};
  bool is_announced MUSTER_GUARDED_BY(mutex){false};
  std::set<std::string> announced MUSTER_GUARDED_BY(mutex);
};

progress_state& shown_progress() {
  static progress_state state;
  return state;
}

bool shows_progress() { return is_terminal() && ::isatty(STDERR_FILENO) == 1; }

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
  const mutex_guard lock{shown_progress().mutex};
  shown_progress().text = text;
  if (shows_progress()) fmt::print(stderr, "\r\033[K{}", printable(text));
  if (text.empty()) return;
  shown_progress().since = std::min(shown_progress().since, os::now());
  if (os::now() - shown_progress().since >= std::chrono::seconds{5}) announce_progress(text);
}

void announce_progress(std::string_view otherwise) {
  const mutex_guard lock{shown_progress().mutex};
  const auto& text = shown_progress().text;
  if (std::exchange(shown_progress().is_announced, true) || (shows_progress() && !text.empty())) return;
  announce_wait(text.empty() ? std::string{otherwise} : text);
}

void announce_wait(const std::string& text) {
  const mutex_guard lock{shown_progress().mutex};
  if (!shown_progress().announced.insert(text).second) return;
  (void)std::fputs(fmt::format("{}muster: {}\n", shows_progress() ? "\r\033[K" : "", printable(text)).c_str(), stderr);
}

bool pause_while_read(std::chrono::milliseconds time) {
  pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  return std::fflush(stdout) == 0 && ::poll(&output, 1, static_cast<int>(time.count())) <= 0;
}

}  // namespace muster::apps::operate
