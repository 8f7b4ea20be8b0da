#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/environment_text.hpp"
#include "muster/grid/node/processes/account.hpp"

namespace muster::grid::node::processes {

/// Returns `NAME=value` for each variable in the server's `Muster.EnvironmentFile`, if it has one. The file is normally
/// read with the permissions of `user`. The node uses its own permissions if the file is directly in `shared_folder`
/// and no other user may write there. An error names the file, but never quotes its content.
[[nodiscard]] result<environment_text> read_environment_file(const catalog::descriptor::server_plan& plan,
                                                             const std::optional<account>& user,
                                                             const std::filesystem::path& shared_folder);

}  // namespace muster::grid::node::processes
