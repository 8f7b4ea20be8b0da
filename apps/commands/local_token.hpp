#pragma once

#include <cstdint>
#include <string>

namespace muster::apps {

/// Reads a token from `file`, a path reported by the program that listens on the loopback port `port`. Any user could
/// listen there, so the result is empty unless all of this holds:
/// - The path is absolute, and leads to a plain file named `admin-token` or `root-token`.
/// - The file belongs to this process's user, or that user is root.
/// - Only the file's owner or root listens at the port.
[[nodiscard]] std::string read_local_token(const std::string& file, std::int64_t port);

}  // namespace muster::apps
