#pragma once

#include <cstdint>
#include <filesystem>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::os {

struct regular_file {
  file_descriptor fd;
  std::uint64_t size{0};
};

/// Opens a file for reading whose path another user has chosen; see `file_user_guard`. Fails with `unavailable` unless
/// it is a regular file to which this thread's user has a path. So /proc/self gives away none of the node's open files.
[[nodiscard]] result<regular_file> open_regular_file(const std::filesystem::path& path);

}  // namespace muster::os
