// The pages of all commands as one page of Markdown.

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "apps/tree/command_page.hpp"
#include "apps/tree/prose.hpp"
#include "muster/base/ascii.hpp"

namespace muster::apps {
namespace {

constexpr std::size_t markdown_columns = 120;

constexpr const char* reference_introduction = R"(# Commands

`muster help COMMAND` and the manual pages, such as `man muster-run`, show this text with more examples. An option
that several commands share is explained once, and the other commands link to it after "Also". Unless a command lists
its own exit status, the [common exit status](#exit-status) applies.

The page is generated from the tree of commands in `apps/`. To update it, run
`MUSTER_REWRITE_EXPECTED=1 ./dev test --filter command_tree`.
)";

/// For each option or argument with its description, the first command that documents it. Later commands link there.
using explanations = std::map<std::pair<std::string, std::string>, std::string>;

bool has_parameters(const page_section& section) { return section.title == "Arguments" || section.title == "Options"; }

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

/// Formats a command's options or arguments as a Markdown table. Entries that an earlier command has documented appear
/// only as links in a final "Also:" sentence, together with `links`.
std::string markdown_entries(const std::vector<page_entry>& entries, const std::string& command,
                             explanations& explained, const std::vector<std::string>& links = {}) {
  std::vector<page_entry> own;
  std::vector<std::string> others;
  for (const auto& entry : entries) {
    if (const auto [first, is_new] = explained.try_emplace({entry.term, entry.text}, command); is_new) {
      own.push_back(entry);
    } else {
      others.push_back(fmt::format("[`{}`](#{})", entry.term, page_name(first->second)));
    }
  }
  others.append_range(links);
  if (others.empty()) return markdown_table(own);
  return markdown_table(own) + markdown_paragraph(fmt::format("Also: {}.", fmt::join(others, ", ")));
}

std::string markdown_body(const page_section& section, const std::string& entries) {
  const auto code = section.code.empty() ? "" : fmt::format("\n```sh\n{}\n```\n", section.code);
  return markdown_prose(section.text) + entries + code;
}

std::string markdown_parameters(const command_page& page, explanations& explained) {
  std::vector<page_entry> entries;
  std::vector<std::string> links;
  for (const auto& section : page.sections) {
    if (section.is_common && !section.entries.empty()) {
      const auto title = in_lower_case(section.title);
      links.push_back(fmt::format("[{}](#{})", title, page_name(title)));
    }
    if (has_parameters(section)) entries.append_range(section.entries);
  }
  return markdown_entries(entries, page.name, explained, links);
}

/// Lists the verbs only as links, because their own sections follow directly.
std::string markdown_verbs(const std::vector<page_entry>& verbs) {
  std::vector<std::string> links;
  links.reserve(verbs.size());
  for (const auto& verb : verbs) {
    links.push_back(fmt::format("[`{}`](#{})", split_at(' ', verb.command).back(), page_name(verb.command)));
  }
  return markdown_paragraph(fmt::format("Its verbs are {}.", fmt::join(links, ", ")));
}

/// Whether the section is a one-line example. The reference omits those, because they add little to the synopsis.
bool is_single_example(const page_section& section) { return section.title == "Example"; }

/// Formats one command's page. Sections that many commands share are added to `common` instead.
std::string markdown_page(const command_page& page, explanations& explained, std::vector<page_section>& common) {
  std::string out =
      fmt::format("\n## {}\n{}{}\n```text\n{}\n```\n{}", page.name, markdown_prose(page.summary),
                  markdown_prose(page.description), fmt::join(page.usage, "\n"), markdown_parameters(page, explained));
  for (const auto& section : page.sections) {
    if (section.is_common) {
      if (std::ranges::count(common, section.title, &page_section::title) == 0) common.push_back(section);
    } else if (section.title == "Verbs") {
      out += markdown_verbs(section.entries);
    } else if (!has_parameters(section) && !is_single_example(section)) {
      // Use bold text instead of a heading, which would give the page hundreds of identical anchors.
      out += fmt::format("\n**{}**\n", section.title);
      out += markdown_body(section, markdown_entries(section.entries, page.name, explained));
    }
  }
  return out;
}

}  // namespace

std::string reference_page(const std::vector<command_page>& pages) {
  explanations explained;
  std::string out = reference_introduction;
  std::vector<page_section> common;
  for (const auto& page : pages) out += markdown_page(page, explained, common);
  out += "\n## Common to many commands\n";
  for (const auto& section : common) {
    out += fmt::format("\n### {}\n{}", section.title, markdown_body(section, markdown_table(section.entries)));
  }
  return out;
}

}  // namespace muster::apps
