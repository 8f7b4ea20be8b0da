#include <filesystem>

#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/print_result.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/node/processes/node_directory.hpp"

namespace muster::apps::operate {

result<int> leave_grid(const command_line& line) {
  const std::filesystem::path given{line.name};
  // An agent keeps its node's data in the subdirectory `node`, so try that too.
  for (const auto& folder : {given, given / "node"}) {
    std::error_code failure;
    if (!std::filesystem::exists(folder / "muster" / "lock", failure)) {
      if (failure) return fail(errc::io_error, "cannot read '{}': {}", folder.string(), failure.message());
      continue;
    }
    const auto node = grid::node::processes::node_directory::open(folder);
    if (!node && node.error().code == errc::locked) {
      return fail(errc::locked, "a node is running with the data directory '{}'; stop it first", folder.string());
    }
    if (const auto forgotten = node.and_then(&grid::node::processes::node_directory::forget_grid); !forgotten) {
      return fail(forgotten.error());
    }
    // Delete the old grid's revocations, because the next grid may have machines with the same names.
    node->revocations_file().remove();
    print_result(line.writes_json, {{"folder", grid::front_end::api::to_json_text(line.name)}, {"outcome", "left"}},
                 printable(line.name) +
                     ": the node has left its grid; at its next start it joins the grid that --join or "
                     "Ice.Default.Locator names\n");
    return 0;
  }
  return fail(errc::not_found, "'{}' is not the data directory of a node or an agent", line.name);
}

}  // namespace muster::apps::operate
