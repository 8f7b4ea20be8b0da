#pragma once

#include <filesystem>
#include <string>

#include "muster/base/result.hpp"

namespace muster::os {

/// The content of a file that people edit, without a byte order mark. `invalid_argument` for UTF-16 and other content
/// with zero bytes; otherwise the errors of `read_file`.
[[nodiscard]] result<std::string> read_text_file(const std::filesystem::path& file, std::size_t bytes_max);

}  // namespace muster::os
