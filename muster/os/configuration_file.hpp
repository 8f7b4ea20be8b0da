#pragma once

#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::os {

/// Reads a file (docs/reference/actor-properties.md) into properties with dotted names, such as `cluster.name`.
/// Fails with `not_found` or `io_error` if the file cannot be read, `limit_exceeded` if it is too large, or
/// `invalid_argument` for a syntax error. Each error message names the file; a syntax error also has line and column.
[[nodiscard]] result<config::property_map> read_configuration(std::string_view file);

/// An overload for `std::filesystem::path`. It is a template to avoid including `<filesystem>`, which is slow to
/// compile.
template <typename Path>
  requires requires(const Path& file) { file.native(); }
[[nodiscard]] result<config::property_map> read_configuration(const Path& file) {
  return read_configuration(file.native());
}

/// An overload for `std::filesystem::directory_entry`.
template <typename Entry>
  requires requires(const Entry& file) { file.path(); }
[[nodiscard]] result<config::property_map> read_configuration(const Entry& file) {
  return read_configuration(file.path());
}

}  // namespace muster::os
