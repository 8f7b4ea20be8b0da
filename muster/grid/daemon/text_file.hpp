#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::daemon {

enum class lone_cr : bool { refused, accepted };

/// Reads a text file and removes its byte order mark. Returns `invalid_argument` if it contains NUL bytes (as UTF-16
/// does), or if its lines end with CR alone and `line_ends` refuses that. Other errors are those of `read_file`.
[[nodiscard]] result<std::string> read_text_file(const std::filesystem::path& file, std::size_t bytes_max,
                                                 lone_cr line_ends = lone_cr::refused);

/// Creates an anonymous file that holds `text`. This process can open it as `/proc/self/fd/<descriptor>`.
[[nodiscard]] result<os::file_descriptor> file_in_memory(std::string_view text);

}  // namespace muster::grid::daemon
