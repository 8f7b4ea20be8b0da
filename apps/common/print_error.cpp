#include <algorithm>
#include <cstdio>
#include <string>

#include <fmt/format.h>

#include "apps/subcommands.hpp"

#include "muster/base/control_characters.hpp"

namespace muster::apps {
namespace {

void print_diagnostic(std::string_view program, std::string_view severity, std::string_view message) {
  std::string line{message};
  // Keep the message on one line, even if it quotes text that has line feeds.
  std::ranges::replace(line, '\n', ' ');
  // A write error is ignored: if standard error is closed, only the exit status shows that the command failed.
  (void)std::fputs(fmt::format("{}: {}: {}\n", program, severity, printable(line)).c_str(), stderr);
}

}  // namespace

void print_error(std::string_view program, std::string_view message) { print_diagnostic(program, "error", message); }

void print_warning(std::string_view program, std::string_view message) {
  print_diagnostic(program, "warning", message);
}

}  // namespace muster::apps
