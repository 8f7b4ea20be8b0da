#pragma once

#include <string>
#include <string_view>
#include <vector>

/// What the manual says about one command, and its three forms: help, manual page and reference.
///
/// Prose is plain text, in which a line feed separates paragraphs and backticks enclose code.
namespace muster::apps {

/// A row of a list, such as an option with its meaning.
struct page_entry {
  std::string term;
  std::string text;
  std::string command{};  ///< the full name of the command that the row stands for, if any
};

/// A section of a command's page. Its prose, list and code are each optional, and are shown in this order.
struct page_section {
  std::string title;
  std::string text{};
  std::vector<page_entry> entries{};
  std::string code{};     ///< lines of up to 78 columns, which are never wrapped
  bool is_common{false};  ///< many commands have exactly this section, so the reference has it only once
};

struct command_page {
  std::string name;  ///< such as "muster db backup"
  std::string summary;
  std::string description;
  std::vector<std::string> usage;
  std::vector<page_section> sections;
  std::vector<std::string> related;  ///< the full names of the parent command and the subcommands
};

/// The output of --help, in 80 columns.
[[nodiscard]] std::string help_text(const command_page& page);

/// Returns the name of a command's manual page, such as "muster-db-backup". It is also the anchor in the reference.
[[nodiscard]] std::string page_name(std::string_view command);
/// The page for section 1 of the manual, in roff.
[[nodiscard]] std::string man_page(const command_page& page, std::string_view version);

/// The reference of all commands, in Markdown.
[[nodiscard]] std::string reference_page(const std::vector<command_page>& pages);

}  // namespace muster::apps
