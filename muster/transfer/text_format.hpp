#pragma once

#include <string>
#include <string_view>

#include "muster/transfer/registry_data.hpp"

namespace muster::transfer {

/// Writes the data in the format that docs/export-import.md describes.
[[nodiscard]] std::string to_text(const registry_data& data);

/// Parses an export. It checks only the syntax and structure; `validate` checks the content. The error names a line, or
/// a path such as `.objects[2].type`. Any input is safe.
[[nodiscard]] result<registry_data> from_text(std::string_view text);

}  // namespace muster::transfer
