#pragma once

#include <filesystem>

#include "muster/node_protocol/inspection.hpp"

namespace muster::os {

/// Reads the next chunk of a text file that another process writes. It blocks, and needs memory only for the chunk.
///
/// - A truncated file is read again from its beginning.
/// - A rotated file is read to its end before the new file. It must still be in the directory, and its name must begin
///   with the stem of `path`: `app.log.1` or `app-20240101.log` for `app.log`.
/// - No character is cut in two. Bytes that are not UTF-8 become `?`, because most Ice clients cannot decode them.
///
/// Fails with `unavailable` if the file cannot be read or is not a regular file.
[[nodiscard]] result<node_protocol::file_chunk> read_chunk(const std::filesystem::path& path,
                                                           const node_protocol::file_read& request);

}  // namespace muster::os
