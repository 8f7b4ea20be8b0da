#pragma once

#include <filesystem>

#include "muster/grid/node/protocol/inspection.hpp"

namespace muster::grid::node::processes {

/// Whether a request for the last N lines also reads the rotated file `<path>.1` when the current file has too few.
enum class last_lines_in : bool { file, both_files };

/// Reads the next chunk of a text file that another process writes. The call blocks. Only the chunk is in memory.
///
/// - A truncated file is read again from its beginning. If it was copied to `<path>.1` before, the unread part of that
///   copy is returned first.
/// - After a log rotation, the old file is read to its end before the new one. The old file must still be in the same
///   directory, and its name must begin with the stem of `path`: `app.log.1` or `app-20240101.log` for `app.log`.
/// - No character is cut in two. Bytes that are not UTF-8 become `?`, because most Ice clients cannot decode them.
///
/// Fails with `unavailable` if the file cannot be read or is not a regular file.
[[nodiscard]] result<protocol::file_chunk> read_chunk(const std::filesystem::path& path,
                                                      const protocol::file_read& request,
                                                      last_lines_in scope = last_lines_in::file);

/// Reads the last three lines, up to 1,000 bytes, that follow the offset `not_before`. If the file is now shorter than
/// that, it was truncated, and the offset is ignored. Blocks and fails like `read_chunk`.
[[nodiscard]] result<protocol::file_chunk> read_last_lines(const std::filesystem::path& path, std::uint64_t not_before);

}  // namespace muster::grid::node::processes
