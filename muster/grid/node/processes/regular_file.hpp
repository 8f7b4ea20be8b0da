#pragma once

#include <cstdint>
#include <filesystem>

#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

struct regular_file {
  os::file_descriptor fd;
  std::uint64_t size{0};
};

/// Opens a file for reading at a path that another user has chosen; see `file_user_guard`. Fails with `unavailable`
/// unless it is a regular file whose real path this thread's user can reach. Checking the real path keeps links in
/// /proc/self from exposing the node's open files.
[[nodiscard]] result<regular_file> open_regular_file(const std::filesystem::path& path);

}  // namespace muster::grid::node::processes
