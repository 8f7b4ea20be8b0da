// A command's page in roff, with the macros of man(7).

#include <algorithm>

#include <fmt/ranges.h>

#include "apps/tree/command_page.hpp"
#include "apps/tree/prose.hpp"

namespace muster::apps {
namespace {

/// Escapes one line for roff. Its hyphens and quotes stay ASCII, so that a reader can paste them into a shell.
std::string roff_line(std::string_view text) {
  // Escape a dot at the start of the line, which roff would read as a command.
  std::string out = text.starts_with('.') ? "\\&" : "";
  bool is_code = false;
  for (const char c : text) {
    switch (c) {
      case '\\': out += "\\e"; break;
      case '-': out += "\\-"; break;
      case '\'': out += "\\(aq"; break;
      case '~': out += "\\(ti"; break;
      case '`':
        is_code = !is_code;
        out += is_code ? "\\fB" : "\\fR";
        break;
      default: out += c;
    }
  }
  return out + '\n';
}

std::string roff_prose(std::string_view text) {
  auto paragraphs = split_at('\n', text);
  for (auto& paragraph : paragraphs) paragraph = roff_line(with_code_marked(paragraph));
  return fmt::to_string(fmt::join(paragraphs, ".PP\n"));
}

std::string roff_code(const std::vector<std::string>& lines) {
  if (lines.empty()) return {};
  std::string out = ".EX\n";
  for (const auto& line : lines) out += roff_line(line);
  return out + ".EE\n";
}

}  // namespace

std::string page_name(std::string_view command) {
  std::string name{command};
  std::ranges::replace(name, ' ', '-');
  return name;
}

std::string man_page(const command_page& page, std::string_view version) {
  const auto name = page_name(page.name);
  // Words are not hyphenated and lines are not justified, because many words are long names of properties.
  std::string out =
      fmt::format(".TH {} 1 \"\" \"Muster {}\" \"User Commands\"\n.nr HY 0\n.nh\n.ad l\n", in_capitals(name), version);
  out += ".SH NAME\n" + roff_line(name + " - " + page.summary);
  out += ".SH SYNOPSIS\n" + roff_code(page.usage);
  if (!page.description.empty()) out += ".SH DESCRIPTION\n" + roff_prose(page.description);
  for (const auto& section : page.sections) {
    out += ".SH " + roff_line(in_capitals(section.title)) + roff_prose(section.text);
    for (const auto& entry : section.entries)
      out += ".TP\n" + roff_line('`' + entry.term + '`') + roff_prose(entry.text);
    out += roff_code(split_at('\n', section.code));
  }
  auto links = page.related;
  for (auto& link : links) link = fmt::format("`{}`(1)", page_name(link));
  return out + ".SH SEE ALSO\n" + roff_line(fmt::to_string(fmt::join(links, ", ")));
}

}  // namespace muster::apps
