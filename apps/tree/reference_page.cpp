// The pages of all commands as one page of Markdown.

#include <algorithm>
#include <map>

#include <fmt/ranges.h>

#include "apps/tree/command_page.hpp"
#include "apps/tree/prose.hpp"
#include "muster/base/ascii.hpp"

namespace muster::config {
namespace {

constexpr std::size_t markdown_columns = 120;
constexpr std::size_t sharing_commands_min = 3;

constexpr const char* reference_introduction = R"(# Commands

`muster help COMMAND` and the manual pages, such as `man muster-run`, have this text and further examples. *Also* names
the arguments and options that are explained [at the end](#common-to-many-commands), with the usual exit status.

The page is generated from the tree of commands in `apps/`. To update it, run
`MUSTER_REWRITE_EXPECTED=1 ./dev test --filter command_tree`.
)";

/// The meanings of the arguments and options that the reference explains only once, by their terms.
using shared_meanings = std::map<std::string, std::string>;

bool has_parameters(const page_section& section) { return section.title == "Arguments" || section.title == "Options"; }

/// A term with several meanings is shared in its most frequent one.
shared_meanings find_shared_meanings(const std::vector<command_page>& pages) {
  std::map<std::string, std::map<std::string, std::size_t>> counts;
  for (const auto& page : pages) {
    for (const auto& section : page.sections) {
      if (!has_parameters(section)) continue;
      for (const auto& entry : section.entries) ++counts[entry.term][entry.text];
    }
  }
  shared_meanings out;
  for (const auto& [term, by_text] : counts) {
    const auto usual = std::ranges::max_element(by_text, {}, [](const auto& counted) { return counted.second; });
    if (usual->second >= sharing_commands_min) out.emplace(term, usual->first);
  }
  return out;
}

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

/// One table of the command's own arguments and options, and a sentence that names the others.
std::string markdown_parameters(const command_page& page, const shared_meanings& shared) {
  std::vector<page_entry> own;
  std::vector<std::string> terms;
  for (const auto& section : page.sections) {
    if (section.is_common && !section.entries.empty()) {
      const auto title = in_lower_case(section.title);
      terms.push_back(fmt::format("[{}](#{})", title, page_name(title)));
    }
    if (!has_parameters(section)) continue;
    for (const auto& entry : section.entries) {
      if (const auto found = shared.find(entry.term); found != shared.end() && found->second == entry.text) {
        terms.push_back(fmt::format("`{}`", entry.term));
      } else {
        own.push_back(entry);
      }
    }
  }
  if (terms.empty()) return markdown_table(own);
  return markdown_table(own) + markdown_paragraph(fmt::format("Also: {}.", fmt::join(terms, ", ")));
}

/// Their own sections follow at once.
std::string markdown_verbs(const std::vector<page_entry>& verbs) {
  std::vector<std::string> links;
  links.reserve(verbs.size());
  for (const auto& verb : verbs) {
    links.push_back(fmt::format("[`{}`](#{})", split_at(' ', verb.command).back(), page_name(verb.command)));
  }
  return markdown_paragraph(fmt::format("Its verbs are {}.", fmt::join(links, ", ")));
}

/// A single line adds little to the synopsis above it.
bool is_single_example(const page_section& section) { return section.title == "Example"; }

/// Adds the page's common sections to `common`.
std::string markdown_page(const command_page& page, const shared_meanings& shared, std::vector<page_section>& common) {
  std::string out =
      fmt::format("\n## {}\n{}{}\n```text\n{}\n```\n{}", page.name, markdown_prose(page.summary),
                  markdown_prose(page.description), fmt::join(page.usage, "\n"), markdown_parameters(page, shared));
  for (const auto& section : page.sections) {
    if (section.is_common) {
      if (std::ranges::count(common, section.title, &page_section::title) == 0) common.push_back(section);
    } else if (section.title == "Verbs") {
      out += markdown_verbs(section.entries);
    } else if (!has_parameters(section) && !is_single_example(section)) {
      // A heading would give the page hundreds of equal anchors.
      out += fmt::format("\n**{}**\n{}", section.title, markdown_body(section));
    }
  }
  return out;
}

}  // namespace

std::string reference_page(const std::vector<command_page>& pages) {
  const auto shared = find_shared_meanings(pages);
  std::string out = reference_introduction;
  std::vector<page_section> common{{.title = "Shared"}};
  for (const auto& [term, text] : shared) common.front().entries.push_back({term, text});
  for (const auto& page : pages) out += markdown_page(page, shared, common);
  out += "\n## Common to many commands\n";
  for (const auto& section : common) out += fmt::format("\n### {}\n{}", section.title, markdown_body(section));
  return out;
}

}  // namespace muster::config
