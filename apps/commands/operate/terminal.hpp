#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/control_characters.hpp"

/// Output for people. Text from the grid goes through `printable`, so that it cannot inject escape sequences.
namespace muster::apps::operate {

enum class colour : std::uint8_t { plain = 0, bold = 1, red = 31, green = 32, yellow = 33 };

struct table_cell {
  std::string text;
  operate::colour colour{colour::plain};
};
using table = std::vector<std::vector<table_cell>>;

[[nodiscard]] bool is_terminal();
/// Returns the text in the given colour, or uncoloured if the output is not a terminal or NO_COLOR is set.
[[nodiscard]] std::string painted(std::string_view text, colour wanted);
/// Aligns the columns. An empty cell shows a dash.
[[nodiscard]] std::string aligned(const table& rows);
/// Formats an age compactly, such as `45s`, `12m` or `3d`.
[[nodiscard]] std::string age_text(std::int64_t seconds);

/// Replaces the line of progress on standard error, if both standard output and standard error are terminals. An empty
/// text removes it. Without a terminal, it calls `announce_progress` once there has been progress to show for 5 s.
void show_progress(std::string_view text);
/// Says once on standard error what the command is waiting for: the line of progress if there is one, or else
/// `otherwise`. Any thread may call this function and the next.
void announce_progress(std::string_view otherwise);
/// Prints a line on standard error, unless it has been printed before.
void announce_wait(const std::string& text);
/// Flushes standard output and sleeps for `time`. Returns false if the output's reader has gone, as with a closed pipe.
[[nodiscard]] bool pause_while_read(std::chrono::milliseconds time);

}  // namespace muster::apps::operate
