#pragma once

#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/change.hpp"

namespace muster::grid::front_end::api {

/// Reads the body of `/api/v1/changes/batch`: 1 to `batch_changes_max` encoded changes, each with a length prefix, in
/// Base64. Fails with `invalid_argument`.
[[nodiscard]] result<std::vector<catalog::change>> read_batch_body(std::string_view body);

}  // namespace muster::grid::front_end::api
