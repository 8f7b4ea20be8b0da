#pragma once

#include <filesystem>
#include <vector>
#include "muster/grid/catalog/registration.hpp"

namespace muster::agent_runtime {

/// Reads the services and checks that the folder's files `*.json` define. The services come first, because a check may
/// belong to a service of another file. An error names its file.
[[nodiscard]] result<std::vector<catalog::service_edit>> read_definition_folder(const std::filesystem::path& folder);

}  // namespace muster::agent_runtime
