// The pages of all commands as one page of Markdown.

#include <algorithm>

#include <fmt/ranges.h>

#include "apps/tree/command_page.hpp"
#include "apps/tree/prose.hpp"
#include "muster/base/ascii.hpp"

namespace muster::config {
namespace {

constexpr std::size_t markdown_columns = 120;

constexpr const char* reference_introduction = R"(# Commands

This page has the same text as `muster help COMMAND` and the manual pages, such as `man muster-run`. It is generated
from the tree of commands in `apps/`. To update it, run `MUSTER_REWRITE_EXPECTED=1 ./dev test --filter command_tree`.
)";

std::string markdown_paragraph(std::string_view paragraph) {
  return fmt::format("\n{}\n", fmt::join(wrapped(paragraph, markdown_columns), "\n"));
}

std::string markdown_prose(std::string_view text) {
  std::string out;
  for (const auto& paragraph : split_at('\n', text)) out += markdown_paragraph(with_code_marked(paragraph));
  return out;
}

std::string markdown_cell(std::string_view text) { return fmt::to_string(fmt::join(split_at('|', text), "\\|")); }

std::string markdown_table(const std::vector<page_entry>& entries) {
  if (entries.empty()) return {};
  std::string out = "\n| name | meaning |\n| --- | --- |\n";
  for (const auto& entry : entries) {
    auto term = fmt::format("`{}`", entry.term);
    if (!entry.command.empty()) term = fmt::format("[{}](#{})", term, page_name(entry.command));
    out += fmt::format("| {} | {} |\n", markdown_cell(term), markdown_cell(with_code_marked(entry.text)));
  }
  return out;
}

std::string markdown_body(const page_section& section) {
  const auto code = section.code.empty() ? "" : fmt::format("\n```sh\n{}\n```\n", section.code);
  return markdown_prose(section.text) + markdown_table(section.entries) + code;
}

/// Adds the page's common sections to `common`, and only links to them.
std::string markdown_page(const command_page& page, std::vector<page_section>& common) {
  std::string out = fmt::format("\n## {}\n{}{}\n```text\n{}\n```\n", page.name, markdown_prose(page.summary),
                                markdown_prose(page.description), fmt::join(page.usage, "\n"));
  std::vector<std::string> links;
  for (const auto& section : page.sections) {
    if (!section.is_common) {
      // A heading would give the page hundreds of equal anchors.
      out += fmt::format("\n**{}**\n{}", section.title, markdown_body(section));
      continue;
    }
    const auto title = in_lower_case(section.title);
    links.push_back(fmt::format("[{}](#{})", title, page_name(title)));
    if (std::ranges::count(common, section.title, &page_section::title) == 0) common.push_back(section);
  }
  return links.empty() ? out : fmt::format("{}\nIt has the common {}.\n", out, fmt::join(links, " and "));
}

}  // namespace

std::string reference_page(const std::vector<command_page>& pages) {
  std::string out = reference_introduction;
  std::vector<page_section> common;
  for (const auto& page : pages) out += markdown_page(page, common);
  out += "\n## Common to many commands\n";
  for (const auto& section : common) out += fmt::format("\n### {}\n{}", section.title, markdown_body(section));
  return out;
}

}  // namespace muster::config
