// Builds a command's help page from the options and verbs that it has declared.

#include <algorithm>

#include <fmt/ranges.h>

#include "apps/common/program_arguments.hpp"
#include "apps/tree/verb_parser.hpp"

namespace muster::apps {
namespace {

/// Formats an option or argument as the help lists it, such as "-r, --replica REPLICA" or "FILE...".
std::string term_of(const CLI::Option& option) {
  if (option.get_positional()) {
    if (!option.get_type_name().empty()) return option.get_type_name();
    return option.get_name() + (option.get_allow_extra_args() ? "..." : "");
  }
  std::vector<std::string> names;
  for (const auto& name : option.get_snames()) names.push_back("-" + name);
  for (const auto& name : option.get_lnames()) names.push_back("--" + name);
  return fmt::format("{}{}", fmt::join(names, ", "), takes_value(option) ? ' ' + value_name_of(option) : "");
}

/// The positional arguments and the required options, each after a space.
std::string operands_of(const verb_parser& verb) {
  std::string out;
  for (const auto* option : verb.get_options()) {
    // Add no brackets to a positional argument with a type name, such as `[SERVER...] SIGNAL`, which has its own.
    if (option->get_required() || (option->get_positional() && !option->get_type_name().empty())) {
      out += ' ' + term_of(*option);
    } else if (option->get_positional()) {
      out += fmt::format(" [{}]", term_of(*option));
    }
  }
  return out;
}

std::vector<std::string> usage_of(const verb_parser& verb) {
  auto lines = verb.manual.usage;
  for (auto& line : lines) line.insert(0, verb.full_name() + (line.empty() ? "" : " "));
  if (!lines.empty()) return lines;
  if (!verb.verbs().empty()) lines.push_back(verb.full_name() + " VERB [ARGUMENTS]");
  if (!verb.needs_verb()) lines.push_back(verb.full_name() + operands_of(verb) + " [OPTIONS]");
  return lines;
}

void add_entry(std::vector<page_section>& sections, const std::string& title, page_entry entry) {
  auto section = std::ranges::find(sections, title, &page_section::title);
  if (section == sections.end()) {
    section = sections.insert(section, {.title = title, .is_common = title == connection_options_title});
  }
  section->entries.push_back(std::move(entry));
}

void add_verb_sections(const verb_parser& verb, std::vector<page_section>& sections) {
  // Omit the arguments in the top-level list of commands, to keep that overview short.
  const bool is_root = verb.full_name() == verb.get_name();
  for (const auto* lower : verb.verbs()) {
    const auto term = lower->get_name() + (is_root ? "" : operands_of(*lower));
    add_entry(sections, lower->get_group(), {term, lower->get_description(), lower->full_name()});
  }
}

void add_option_sections(const verb_parser& verb, std::vector<page_section>& sections) {
  auto options = verb.get_options();
  std::erase(options, verb.get_help_ptr());
  std::stable_partition(options.begin(), options.end(), [](const auto* option) { return option->get_positional(); });
  for (const auto* option : options) {
    // Compare with CLI11's own default group, because its name is "Options" or "OPTIONS" depending on the version.
    const bool has_group = option->get_group() != CLI::OptionDefaults{}.get_group();
    const std::string title = option->get_positional() ? "Arguments" : has_group ? option->get_group() : "Options";
    add_entry(sections, title, {term_of(*option), option->get_description()});
  }
  const auto connection = std::ranges::find(sections, connection_options_title, &page_section::title);
  if (connection != sections.end()) {
    connection->entries.push_back(
        {"--Name=Value",
         "Set any Ice property, such as --Ice.Config=FILE, --IceSSL.CAs=FILE, or --IceGridAdmin.AuthenticateUsingSSL=1 "
         "to log in with the certificate in IceSSL.CertFile."});
  }
}

std::string with_program(std::string text, const std::string& program) {
  constexpr std::string_view placeholder = "{program}";
  for (auto at = text.find(placeholder); at != text.npos; at = text.find(placeholder, at + program.size())) {
    text.replace(at, placeholder.size(), program);
  }
  return text;
}

}  // namespace

command_page page_of(const verb_parser& verb) {
  const auto& manual = verb.manual;
  command_page page{verb.full_name(), verb.get_description(), manual.description, usage_of(verb), {}, {}};
  auto& sections = page.sections;
  if (!verb.get_aliases().empty()) {
    sections.push_back({"Other names", fmt::format("`{}`", fmt::join(verb.get_aliases(), "`, `"))});
  }
  add_verb_sections(verb, sections);
  add_option_sections(verb, sections);
  sections.append_range(manual.sections);
  if (!manual.examples.empty()) {
    const bool is_one_line = !manual.examples.contains('\n');
    sections.push_back(
        {.title = is_one_line ? "Example" : "Examples", .code = with_program(manual.examples, page.name)});
  }
  const bool is_common = manual.exit_status.empty();
  sections.push_back({.title = "Exit status",
                      .text = is_common ? "0 success; 1 rejected or failed (standard error says why); 2 wrong usage."
                                        : manual.exit_status,
                      .is_common = is_common});
  if (const auto space = page.name.rfind(' '); space != std::string::npos) {
    page.related.push_back(page.name.substr(0, space));
  }
  for (const auto* lower : verb.verbs()) page.related.push_back(lower->full_name());
  return page;
}

std::vector<command_page> pages_of(const verb_parser& verb) {
  std::vector<command_page> pages{page_of(verb)};
  for (const auto* lower : verb.verbs()) {
    for (auto& page : pages_of(*lower)) pages.push_back(std::move(page));
  }
  return pages;
}

}  // namespace muster::apps
