// `muster token create`.

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/commands/operate/views.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"

namespace muster::apps::operate {

result<int> create_token(const command_line& line) {
  // Generate the token here, and send only its hash to the grid.
  const auto token = grid::daemon::make_bearer_token();
  auto parameters = line.parameters;
  parameters.emplace_back("hash", grid::daemon::hash_of_token(token));
  auto created = api_client{line}.call("POST", {"tokens", line.name}, parameters);
  if (!created) return fail(created.error());
  created->as_object()["token"] = token;
  fmt::print("{}", line.writes_json ? json_line(*created) : token + '\n');
  return 0;
}

}  // namespace muster::apps::operate
