#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::grid::node {

struct environment_text {
  std::vector<std::string> variables{};  ///< `NAME=value`
  std::string warning{};                 ///< names the lines in which a value seems to end with a comment
};

/// Parses the format of systemd's `EnvironmentFile=`. Also accepts a byte order mark, and `export` before a name. Fails
/// with `invalid_argument`. Messages never quote the text, which may contain secrets.
[[nodiscard]] result<environment_text> parse_environment_text(std::string_view text);

}  // namespace muster::grid::node
