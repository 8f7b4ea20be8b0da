#include <algorithm>
#include <cstdio>
#include <cwchar>
#include <optional>
#include <string>

#include <fmt/format.h>
#include <boost/json/array.hpp>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"

#include "muster/base/control_characters.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::apps {
namespace {

void print_diagnostic(std::string_view program, std::string_view severity, std::string_view message) {
  std::string line{message};
  // Keep the message on one line, even if it quotes text that has line feeds.
  std::ranges::replace(line, '\n', ' ');
  // A write error is ignored: if standard error is closed, only the exit status shows that the command failed.
  (void)std::fputs(fmt::format("{}: {}: {}\n", program, severity, printable(line)).c_str(), stderr);
}

/// The errors collected for `print_json_errors`, or nullopt without `--json`.
std::optional<boost::json::array>& kept_errors() {
  static std::optional<boost::json::array> errors;
  return errors;
}

/// Whether anything has been written to standard output. `fwide` returns 0 until the stream's first use. Unlike
/// `ftell`, this also works for a pipe.
bool has_written_output() { return std::fwide(stdout, 0) != 0; }

}  // namespace

void print_error(std::string_view program, std::string_view message) { print_diagnostic(program, "error", message); }

void print_error(std::string_view program, const error& cause) {
  print_error(program, cause.message);
  if (auto& errors = kept_errors()) {
    errors->emplace_back(boost::json::object{{"code", to_string(cause.code)},
                                             {"message", grid::front_end::api::to_json_text(cause.message)}});
  }
}

void set_json_errors(bool writes_json) {
  kept_errors().reset();
  if (writes_json) kept_errors().emplace();
}

void print_json_errors() {
  const auto& errors = kept_errors();
  if (!errors || errors->empty() || has_written_output()) return;
  print_result(/*writes_json=*/true, {{"errors", *errors}}, /*text=*/{});
}

void print_warning(std::string_view program, std::string_view message) {
  print_diagnostic(program, "warning", message);
}

}  // namespace muster::apps
