#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

/// Writes the file `<server>.lines`, which holds a program's stdout and stderr lines in the order in which they were
/// read; see journal_format.hpp.
///
/// This object is the file's only writer. So it can rotate the file by renaming it to `<name>.1`, which loses no line.
class output_journal {
 public:
  /// Writes to the file `path`, which gets the owner and the mode of `model`. `bytes_max` may be 0, for no limit.
  output_journal(std::filesystem::path path, std::uint64_t bytes_max, const struct stat& model);

  /// Appends the text, or drops it if the write fails. `stream` is `stdout` or `stderr`.
  void append(std::string_view stream, std::string_view text, std::int64_t time_ms);
  /// Makes a new file if an operator has deleted or moved the open one.
  void reopen_if_gone();
  [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

 private:
  struct stream_state {
    bool is_within_line{false};
    std::string held{};  ///< an incomplete UTF-8 character, held back until its remaining bytes arrive
  };

  void open();
  void rotate();
  void write(std::string_view text);

  const std::filesystem::path path_;
  const std::uint64_t bytes_max_;
  const struct stat model_;
  os::file_descriptor file_;
  std::map<std::string, stream_state> streams_;
  /// Set if the file's last line is unfinished: the name of the stream that wrote it. The name is empty if an earlier
  /// process wrote that line.
  std::optional<std::string> open_line_of_;
};

/// Returns the path of the server's combined log of stdout and stderr, which is next to its file `<server>.out`. Empty
/// if the plan names no such file, or if the server uses Ice.
[[nodiscard]] std::filesystem::path journal_path_of(const catalog::descriptor::server_plan& plan);

}  // namespace muster::grid::node::processes
