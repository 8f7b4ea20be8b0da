#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::grid_node {

/// Reads a file in the form of systemd's `EnvironmentFile=`, and returns `NAME=value` for each variable. It also takes
/// a byte order mark, and `export` before a name. Fails with `invalid_argument`; the message quotes nothing of the
/// text.
[[nodiscard]] result<std::vector<std::string>> parse_environment_text(std::string_view text);

}  // namespace muster::grid_node
