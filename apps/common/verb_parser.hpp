#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "apps/common/program_arguments.hpp"
#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::config {

// The default ending of a subcommand's help text.
inline constexpr const char* exit_status = R"(
EXIT STATUS
  0 success; 1 failure (one line on standard error says why); 2 wrong usage.
)";

/// The parser of one verb (subcommand). CLI11 writes the help text. This class extends CLI11's error messages with
/// the verb's name and the advice to use `--help`. `Command` is a variant of `show_text` and the verb's values.
template <typename Command>
class verb_parser {
 public:
  verb_parser(std::string name, const char* description) : app_{description, "muster " + name}, name_{std::move(name)} {
    app_.set_help_flag("-h,--help", "Show this text.");
  }

  verb_parser& add_positional(const char* name, std::string& value, const char* description) {
    app_.add_option(name, value, description)->type_name("")->required();
    return *this;
  }

  [[nodiscard]] CLI::App& app() { return app_; }

  /// Returns the help text if an argument asks for help. Otherwise returns a copy of `values`, after CLI11 has stored
  /// the arguments in its members.
  [[nodiscard]] result<Command> parse(std::span<const std::string> arguments, const auto& values, const char* examples,
                                      const char* footer = exit_status) {
    if (std::any_of(arguments.begin(), arguments.end(), asks_for_help)) {
      return Command{show_text{app_.help() + examples + footer}};
    }
    std::vector<std::string> reversed{arguments.rbegin(), arguments.rend()};
    try {
      app_.parse(reversed);
    } catch (const CLI::ParseError& exception) {
      return fail(errc::invalid_argument, "muster {}: {}; muster {} --help explains it", name_, exception.what(),
                  name_);
    }
    return Command{values};
  }

 private:
  CLI::App app_;
  std::string name_;
};

}  // namespace muster::config
