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

namespace muster::config {

/// What a command's page says beyond its verbs and options. `{program}` stands for the command's full name.
struct verb_manual {
  std::string description{};
  std::vector<std::string> usage{};  ///< the words after the name; if empty, they follow from the options
  std::vector<page_section> sections{};
  std::string examples{};     ///< lines for a shell
  std::string exit_status{};  ///< if empty, the common one
};

/// One command in the tree of commands: a CLI11 parser with its verbs, and its page of the manual.
///
/// Each command has a function `declare_*`, which fills a `verb_parser`. Parsing, help, manual pages, completion and
/// the reference all read what it has declared. The name of an option's value says what completion offers for it; see
/// complete_command_line.cpp.
class verb_parser : public CLI::App {
 public:
  using property_list = std::vector<std::pair<std::string, std::string>>;

  /// `full_name` is what the user types, such as "muster db" or "icegridnode". Its last word is CLI11's name.
  explicit verb_parser(std::string full_name);

  // Declaring.

  /// Adds a command below this one. `summary` is one sentence.
  verb_parser& add_verb(const std::string& name, std::string summary = {});
  /// Lets the verbs of `other` also follow this command.
  void share_verbs_of(verb_parser& other) { verb_owner_ = &other; }
  /// Adds an option that takes one value each time that it is given.
  CLI::Option* add_value(const std::string& names, const char* value_name, auto& target, const std::string& text) {
    return add_option(names, target, text)->type_name(value_name)->allow_extra_args(false);
  }
  /// Adds a positional argument. It is required unless the caller says otherwise.
  CLI::Option* add_operand(const std::string& name, auto& target, const std::string& text) {
    return add_option(name, target, text)->type_name("")->required();
  }
  /// The arguments of the form `--Name=Value` go to `target`, before any option is read.
  void accept_properties(property_list& target) { properties_ = &target; }
  /// `finish` is called when the options have their values. It checks them together, and hands them on.
  void on_parsed(std::function<result<void>()> finish) { finish_ = std::move(finish); }
  /// Makes an object that lives as long as this parser, for options to store their values in.
  template <typename Values>
  Values& keep(auto&&... arguments) {
    auto values = std::make_shared<Values>(std::forward<decltype(arguments)>(arguments)...);
    kept_.push_back(values);
    return *values;
  }
  /// Like `keep`, for values that need no further check: parsing assigns them to `parsed`.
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

  // Reading.

  [[nodiscard]] const std::string& full_name() const noexcept { return full_name_; }
  /// The commands directly below this one.
  [[nodiscard]] const std::vector<verb_parser*>& verbs() const noexcept { return verbs_; }
  /// The verbs that may follow this command: its own, or those that it shares.
  [[nodiscard]] const std::vector<verb_parser*>& next_verbs() const noexcept { return verb_owner_->verbs_; }
  /// Whether it does nothing without a verb.
  [[nodiscard]] bool needs_verb() const noexcept { return !verbs_.empty() && !finish_; }
  /// Finds one of `next_verbs` by its name or an alias. Returns null if there is none.
  [[nodiscard]] verb_parser* find_verb(const std::string& word) const;
  /// Follows the words as far as they are verbs, and removes those from `words`.
  [[nodiscard]] const verb_parser& descend(std::span<const std::string>& words) const;
  /// The full names of the commands that the user may have meant by a verb `word`, in backticks.
  [[nodiscard]] std::vector<std::string> verbs_like(const std::string& word) const;
  /// The error for a word that is no verb, with a suggestion.
  [[nodiscard]] error no_such_verb(const std::string& word) const;

  /// Stores the arguments in the options of this command, or of the verb that they begin with, and returns an empty
  /// text. If they ask for help, it only returns that. Fails with `invalid_argument` and one sentence. Call it once.
  [[nodiscard]] result<std::string> read(std::span<const std::string> arguments);

 private:
  std::string full_name_;
  std::vector<verb_parser*> verbs_;  ///< CLI11 owns them
  const verb_parser* verb_owner_{this};
  property_list* properties_{};  ///< null if the command takes none
  std::function<result<void>()> finish_;
  std::vector<std::shared_ptr<void>> kept_;
};

/// The name of an option's value, or that of a positional argument.
[[nodiscard]] inline std::string value_name_of(const CLI::Option& option) {
  return option.get_type_name().empty() ? option.get_name() : option.get_type_name();
}

[[nodiscard]] inline bool takes_value(const CLI::Option& option) { return option.get_items_expected_min() != 0; }

[[nodiscard]] command_page page_of(const verb_parser& verb);
/// The pages of a command and of all below it, each before those of its verbs.
[[nodiscard]] std::vector<command_page> pages_of(const verb_parser& verb);

/// Declares one command of the tree under the name `program`, and returns its help.
template <typename Parsed>
[[nodiscard]] std::string help_of(std::string_view program, void (*declare)(verb_parser&, Parsed&)) {
  verb_parser verb{std::string{program}};
  declare(verb, verb.keep<Parsed>());
  return help_text(page_of(verb));
}

/// Declares one command of the tree and reads its arguments. `Parsed` has a member `help`, or holds a `show_text`.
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

}  // namespace muster::config
