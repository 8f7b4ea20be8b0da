#pragma once

#include <filesystem>
#include <string_view>

#include <sys/types.h>

#include "muster/base/result.hpp"

namespace muster::grid::daemon {

inline constexpr mode_t secret_file_mode = 0600;
inline constexpr mode_t public_file_mode = 0644;

/// Creates a file atomically and durably. Fails with `already_exists` instead of replacing a file. At no time does the
/// file have wider permissions than `mode`.
[[nodiscard]] result<void> create_new_file(const std::filesystem::path& file, std::string_view content, mode_t mode);

}  // namespace muster::grid::daemon
