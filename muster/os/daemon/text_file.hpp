#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/os/base/file.hpp"

namespace muster::os {

/// The content of a file that people edit, without a byte order mark. `invalid_argument` for UTF-16 and other content
/// with zero bytes; otherwise the errors of `read_file`.
[[nodiscard]] result<std::string> read_text_file(const std::filesystem::path& file, std::size_t bytes_max);

/// A file without a name, which others in this process can open as `/proc/self/fd/<descriptor>`.
[[nodiscard]] result<file_descriptor> file_in_memory(std::string_view text);

}  // namespace muster::os
