#pragma once

#include <string>
#include <string_view>

#include "muster/transfer/registry_data.hpp"

namespace muster::transfer {

/// The format of docs/export-import.md.
[[nodiscard]] std::string to_text(const registry_data& data);

/// Checks only the form; see `validate`. The error names a line, or a path such as `.objects[2].type`. Any input is
/// safe.
[[nodiscard]] result<registry_data> from_text(std::string_view text);

}  // namespace muster::transfer
