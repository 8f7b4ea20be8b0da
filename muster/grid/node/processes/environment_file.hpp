#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/environment_text.hpp"
#include "muster/grid/node/processes/account.hpp"

namespace muster::os {

/// Returns `NAME=value` for each variable in the server's `Muster.EnvironmentFile`, if it has one. The file is read
/// with the rights of `user`, unless it lies directly in `shared_folder` and only the node's own user may write there.
/// An error names the file, and quotes nothing of it.
[[nodiscard]] result<grid_node::environment_text> read_environment_file(const descriptor::server_plan& plan,
                                                                        const std::optional<account>& user,
                                                                        const std::filesystem::path& shared_folder);

}  // namespace muster::os
