#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

/// A program's journal has lines such as `2026-01-31T14:30:00.000Z stderr no database`. The time and the stream are the
/// line's *lead*. If the other stream interrupts a line, `journal_break` replaces the line feed, and the rest of the
/// line gets its own lead, which ends with `+`. So the journal has as many line feeds as the program has written.
namespace muster::grid::node::protocol {

inline constexpr char journal_break = '\x1e';
inline constexpr std::size_t journal_lead_bytes = std::string_view{"2026-01-31T14:30:00.000Z stderr "}.size();

struct journal_lead {
  std::string_view time;
  std::string_view stream;  ///< `stdout` or `stderr`
  bool continues_line{false};
};

/// Parses the timestamp and the stream name at the start of a journal line. Returns nullopt if the text does not begin
/// with them.
[[nodiscard]] constexpr std::optional<journal_lead> read_journal_lead(std::string_view text) {
  if (text.size() < journal_lead_bytes) return std::nullopt;
  constexpr std::size_t time_bytes = journal_lead_bytes - std::string_view{" stderr "}.size();
  const auto middle = text.substr(time_bytes - 1, 8);
  const char last = text[journal_lead_bytes - 1];
  if ((middle != "Z stdout" && middle != "Z stderr") || (last != ' ' && last != '+')) return std::nullopt;
  return journal_lead{text.substr(0, time_bytes), middle.substr(2), last == '+'};
}

}  // namespace muster::grid::node::protocol
