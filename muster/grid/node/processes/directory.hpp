#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/node/processes/account.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {

/// Checks that `name` can name an entry of a directory. For example, it refuses `..` and `a/b`.
[[nodiscard]] result<void> check_file_name(const std::string& name);

/// An open directory. No operation follows a symbolic link in it. This keeps a server from using a link to redirect a
/// node daemon that runs as root. Names must have passed `check_file_name`. Any thread may use this object.
class directory {
 public:
  /// Lets servers that run under other accounts pass through a directory to reach their files.
  static constexpr mode_t public_mode = 0755;
  static constexpr mode_t private_mode = 0700;

  /// Opens a path that the operator chose, and follows symbolic links in it. If the directory is missing, makes it with
  /// `mode`, regardless of the umask. Its parent must exist.
  [[nodiscard]] static result<directory> open_or_make(const std::filesystem::path& location, mode_t mode = public_mode);

  [[nodiscard]] int fd() const { return fd_.get(); }
  /// The absolute path.
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string path_of(std::string_view name) const;

  [[nodiscard]] result<std::vector<std::string>> names() const;
  /// Opens a subdirectory. Fails with `not_found` if no entry has this name.
  [[nodiscard]] result<directory> open_child(const std::string& name) const;
  /// Makes a subdirectory, unless an entry with this name exists.
  [[nodiscard]] result<void> make_child(const std::string& name, const std::optional<account>& owner) const;
  /// Makes the subdirectory if necessary, and opens it.
  [[nodiscard]] result<directory> open_or_make_child(const std::string& name,
                                                     const std::optional<account>& owner) const;

  /// Opens a file with these flags of open(2). Does not block if the file is a pipe. Sets `errno` on failure.
  [[nodiscard]] os::file_descriptor open_file(const std::string& name, int flags) const;
  /// The first bytes of a file; empty if it is missing.
  [[nodiscard]] result<std::string> read(const std::string& name, std::size_t bytes_max) const;
  /// Replaces a file atomically, unless it already has this content. Does not sync to disk. Only one thread at a time
  /// may write in a directory.
  [[nodiscard]] result<void> write(const std::string& name, std::string_view content,
                                   const std::optional<account>& owner) const;

  /// Builds the error for the current `errno`: "cannot <verb> '<path>': <reason>".
  [[nodiscard]] std::unexpected<error> failure(std::string_view verb, std::string_view name) const;

 private:
  directory(os::file_descriptor opened, std::string location) : fd_{std::move(opened)}, path_{std::move(location)} {}

  os::file_descriptor fd_;
  std::string path_;
};

}  // namespace muster::grid::node::processes
