#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "apps/common/show_text.hpp"
#include "apps/tree/command_page.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

/// What a command's page says beyond its verbs and options. `{program}` stands for the command's full name.
struct verb_manual {
  std::string description{};
  std::vector<std::string> usage{};  ///< usage lines without the command's name; generated if empty
  std::vector<page_section> sections{};
  std::string examples{};     ///< example shell commands
  std::string exit_status{};  ///< if empty, the default text is used
};

/// One command in the tree of commands: a CLI11 parser with its verbs, and its page of the manual.
///
/// Each command has a function `declare_*`, which fills a `verb_parser`. Parsing, help, manual pages, completion and
/// the reference all read what it has declared. The name of an option's value says what completion offers for it; see
/// complete_command_line.cpp.
class verb_parser : public CLI::App {
 public:
  using property_list = std::vector<std::pair<std::string, std::string>>;

  /// `full_name` is what the user types, such as "muster db" or "icegridnode". CLI11 gets only its last word.
  explicit verb_parser(std::string full_name);

  // Functions that declare the command.

  /// Adds a command below this one. `summary` is one sentence.
  verb_parser& add_verb(const std::string& name, std::string summary = {});
  /// Makes this command accept the verbs of `other`, as `muster node` accepts those of `muster nodes`.
  void share_verbs_of(verb_parser& other) { verb_owner_ = &other; }
  /// Adds an option that takes one value each time that it is given.
  CLI::Option* add_value(const std::string& names, const char* value_name, auto& target, const std::string& text) {
    return add_option(names, target, text)->type_name(value_name)->allow_extra_args(false);
  }
  /// Adds a positional argument. It is required unless the caller says otherwise.
  CLI::Option* add_operand(const std::string& name, auto& target, const std::string& text) {
    return add_option(name, target, text)->type_name("")->required();
  }
  /// Makes the command accept arguments of the form `--Name=Value`. They are stored in `target` before any option is
  /// parsed.
  void accept_properties(property_list& target) { properties_ = &target; }
  /// Sets the function that runs after all options are parsed. It validates their combination, and stores the result.
  void on_parsed(std::function<result<void>()> finish) { finish_ = std::move(finish); }
  /// Makes an object that lives as long as this parser, for options to store their values in.
  template <typename Values>
  Values& keep(auto&&... arguments) {
    auto values = std::make_shared<Values>(std::forward<decltype(arguments)>(arguments)...);
    kept_.push_back(values);
    return *values;
  }
  /// Makes an object that lives as long as this parser, for options to store their values in. After parsing, it is
  /// assigned to `parsed` without further checks.
  template <typename Values>
  Values& values_for(auto& parsed) {
    auto& values = keep<Values>();
    on_parsed([&] {
      parsed = values;
      return result<void>{};
    });
    return values;
  }

  verb_manual manual;

  // Functions that inspect the command and parse its arguments.

  [[nodiscard]] const std::string& full_name() const noexcept { return full_name_; }
  /// The commands directly below this one.
  [[nodiscard]] const std::vector<verb_parser*>& verbs() const noexcept { return verbs_; }
  /// The verbs that may follow this command: its own, or those that it shares.
  [[nodiscard]] const std::vector<verb_parser*>& next_verbs() const noexcept { return verb_owner_->verbs_; }
  /// Whether the command only groups verbs, and cannot run without one.
  [[nodiscard]] bool needs_verb() const noexcept { return !verbs_.empty() && !finish_; }
  /// Finds one of `next_verbs` by its name or an alias. Returns null if there is none.
  [[nodiscard]] verb_parser* find_verb(const std::string& word) const;
  /// Returns the subcommand that the leading `words` name, and removes those words. Returns this command if there is
  /// none.
  [[nodiscard]] const verb_parser& descend(std::span<const std::string>& words) const;
  /// Returns suggestions for the unknown verb `word`: the full names of similar commands, in backticks.
  [[nodiscard]] std::vector<std::string> verbs_like(const std::string& word) const;
  /// Returns the error for an unknown verb, with a suggestion.
  [[nodiscard]] error no_such_verb(const std::string& word) const;

  /// Parses the arguments for this command, or for the verb that they begin with. Returns the help text if they ask for
  /// help, and otherwise an empty string. Wrong usage fails with `invalid_argument`. Call it only once.
  [[nodiscard]] result<std::string> read(std::span<const std::string> arguments);

 private:
  std::string full_name_;
  std::vector<verb_parser*> verbs_;  ///< CLI11 owns them
  const verb_parser* verb_owner_{this};
  property_list* properties_{};  ///< null if the command takes no properties
  std::function<result<void>()> finish_;
  std::vector<std::shared_ptr<void>> kept_;
};

/// Returns the placeholder that the help shows for an option's value or for a positional argument, such as FILE.
[[nodiscard]] inline std::string value_name_of(const CLI::Option& option) {
  return option.get_type_name().empty() ? option.get_name() : option.get_type_name();
}

[[nodiscard]] inline bool takes_value(const CLI::Option& option) { return option.get_items_expected_min() != 0; }

[[nodiscard]] command_page page_of(const verb_parser& verb);
/// Returns the pages of a command and of all its subcommands, in pre-order.
[[nodiscard]] std::vector<command_page> pages_of(const verb_parser& verb);

/// Declares one command of the tree under the name `program`, and returns its help.
template <typename Parsed>
[[nodiscard]] std::string help_of(std::string_view program, void (*declare)(verb_parser&, Parsed&)) {
  verb_parser verb{std::string{program}};
  declare(verb, verb.keep<Parsed>());
  return help_text(page_of(verb));
}

/// Declares one command of the tree and parses its arguments. To carry a help text, `Parsed` must have a member `help`,
/// or be constructible from `show_text`.
template <typename Parsed>
[[nodiscard]] result<Parsed> parse_verb(std::string full_name, void (*declare)(verb_parser&, Parsed&),
                                        std::span<const std::string> arguments) {
  Parsed parsed;
  verb_parser verb{std::move(full_name)};
  declare(verb, parsed);
  auto help = verb.read(arguments);
  if (!help) return fail(help.error());
  if (help->empty()) return parsed;
  if constexpr (requires { parsed.help; }) {
    return Parsed{.help = *std::move(help)};
  } else {
    return Parsed{show_text{*std::move(help)}};
  }
}

}  // namespace muster::apps
