// A command's page as text for a terminal.

#include <algorithm>
#include <utility>

#include <fmt/ranges.h>

#include "apps/tree/command_page.hpp"
#include "apps/tree/prose.hpp"

namespace muster::apps {
namespace {

constexpr std::size_t terminal_columns = 80;
constexpr std::size_t help_indent = 2;
/// The maximum width of a list's left column. A longer term gets a line of its own, so that the right column stays
/// wide.
constexpr std::size_t term_columns_max = 26;

/// Wraps a paragraph with a hanging indent. The first line begins with `start` instead of spaces.
std::string hanging_paragraph(std::string start, std::size_t indent, std::string_view paragraph) {
  std::string out;
  for (const auto& line : wrapped(paragraph, terminal_columns - indent)) {
    out += fmt::format("{:<{}}{}\n", std::exchange(start, {}), indent, line);
  }
  return out;
}

std::string help_prose(std::string_view text, std::size_t indent) {
  auto paragraphs = split_at('\n', text);
  for (auto& paragraph : paragraphs) paragraph = hanging_paragraph({}, indent, paragraph);
  return fmt::to_string(fmt::join(paragraphs, "\n"));
}

std::string help_list(const std::vector<page_entry>& entries) {
  std::size_t term_columns = 0;
  for (const auto& entry : entries) {
    if (entry.term.size() <= term_columns_max) term_columns = std::max(term_columns, entry.term.size());
  }
  // Give the left column a minimum width, so that neighbouring lists of short terms line up.
  constexpr std::size_t term_columns_min = 12;
  const std::size_t indent = help_indent + std::max(term_columns, term_columns_min) + 2;
  std::string out;
  for (const auto& entry : entries) {
    auto start = std::string(help_indent, ' ') + entry.term;
    if (start.size() + 2 > indent) out += std::exchange(start, {}) + '\n';
    out += hanging_paragraph(std::move(start), indent, entry.text);
  }
  return out;
}

std::string help_code(const std::vector<std::string>& lines) {
  std::string out;
  for (const auto& line : lines) out += fmt::format("{:<{}}{}\n", "", line.empty() ? 0 : help_indent, line);
  return out;
}

}  // namespace

std::string help_text(const command_page& page) {
  std::string out = help_prose(page.summary, 0);
  if (!page.description.empty()) out += '\n' + help_prose(page.description, 0);
  out += "\nUSAGE\n" + help_code(page.usage);
  for (const auto& section : page.sections) {
    out += fmt::format("\n{}\n{}{}{}", in_capitals(section.title), help_prose(section.text, help_indent),
                       help_list(section.entries), help_code(split_at('\n', section.code)));
  }
  return out;
}

}  // namespace muster::apps
