#include <unistd.h>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/front_end/token_file.hpp"

namespace muster::apps {
namespace {

/// Says on standard error what the command has done, because a mistyped verb is taken as a token's name. Each line
/// begins with `#`, because a script may append standard error to the token file.
void explain_new_token(const make_token& command) {
  fmt::print(stderr, "# Made a new token named '{}', with the right '{}'. {}\n", command.name, command.right,
             command.file.empty() ? "No grid accepts it yet." : "Its hash is now in the file.");
  if (!command.suggestion.empty()) {
    fmt::print(stderr, "# '{}' is not a verb; {}\n", command.name, command.suggestion);
  } else if (command.file.empty()) {
    fmt::print(stderr, "# For a token in the grid's database, use `muster token create {}`.\n", command.name);
  }
}

}  // namespace

int run(const make_token& command) {
  const auto token = grid::daemon::make_bearer_token();
  const auto hash = grid::daemon::hash_of_token(token);
  const auto line = fmt::format("{} {} {}\n", command.name, command.right, hash);
  if (command.file.empty()) {
    explain_new_token(command);
    fmt::print(stderr, "# Add this to the file that Muster.Registry.Http.Tokens names:\n{}", line);
  } else if (const auto appended = grid::front_end::append_token_line(command.file, line); !appended) {
    print_error("muster token", appended.error());
    return 1;
  } else if (::isatty(STDERR_FILENO) == 1) {
    // Print the explanation only on a terminal, because a script may capture both stdout and stderr and use them as the
    // token.
    explain_new_token(command);
  }
  print_result(command.writes_json,
               {{"name", command.name}, {"right", command.right}, {"hash", hash}, {"token", token}}, token + '\n');
  return 0;
}

}  // namespace muster::apps
