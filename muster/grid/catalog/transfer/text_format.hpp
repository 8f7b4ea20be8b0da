#pragma once

#include <string>
#include <string_view>

#include "muster/grid/catalog/transfer/registry_data.hpp"

namespace muster::grid::catalog::transfer {

/// Writes the data in the format that docs/reference/formats.md describes.
[[nodiscard]] std::string to_text(const registry_data& data);

/// Parses the output of `to_text`. Checks only the syntax and structure; `validate` checks the content. The error
/// message gives a line number, or a path such as `.objects[2].type`. `text` may be untrusted.
[[nodiscard]] result<registry_data> from_text(std::string_view text);

}  // namespace muster::grid::catalog::transfer
