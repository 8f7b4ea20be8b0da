#include "apps/subcommands.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/front_end/token_file.hpp"

namespace muster::apps {

int run(const config::make_token& command) {
  const auto token = os::make_bearer_token();
  const auto line = fmt::format("{} {} {}\n", command.name, command.right, os::hash_of_token(token));
  if (command.file.empty()) {
    fmt::print(stderr, "# Add this to the file that Muster.Registry.Http.Tokens names:\n{}", line);
  } else if (const auto appended = front_end::append_token_line(command.file, line); !appended) {
    print_error("muster token", appended.error().message);
    return 1;
  }
  fmt::print("{}\n", token);
  return 0;
}

}  // namespace muster::apps
