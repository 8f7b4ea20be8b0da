#pragma once

#include <filesystem>

#include <sys/stat.h>

#include "muster/grid/node/processes/directory.hpp"

namespace muster::grid::node::processes {

/// Whether the path still leads to this open file. An operator may have deleted or moved it, or its directory.
[[nodiscard]] bool is_at(const std::filesystem::path& path, const os::file_descriptor& file);

/// Opens a file for reading and appending, and creates it and its directory if necessary. The file gets the owner and
/// the mode of `model`. Returns an invalid descriptor for a symbolic or hard link, which may lead to another user's
/// file.
[[nodiscard]] os::file_descriptor open_output_file(const std::filesystem::path& path, const struct stat& model);

}  // namespace muster::grid::node::processes
