#include "muster/grid/node/processes/output_file.hpp"

#include <tuple>

#include <fcntl.h>
#include <unistd.h>

namespace muster::grid::node::processes {

bool is_at(const std::filesystem::path& path, const os::file_descriptor& file) {
  struct stat named{};
  struct stat opened{};
  return ::lstat(path.c_str(), &named) == 0 && ::fstat(file.get(), &opened) == 0 && named.st_dev == opened.st_dev &&
         named.st_ino == opened.st_ino;
}

os::file_descriptor open_output_file(const std::filesystem::path& path, const struct stat& model) {
  const auto folder = directory::open_or_make(path.parent_path());
  auto file = folder ? folder->open_file(path.filename(), O_RDWR | O_CREAT | O_APPEND) : os::file_descriptor{};
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink > 1) return {};
  ::fchmod(file.get(), model.st_mode & ACCESSPERMS);
  std::ignore = ::fchown(file.get(), model.st_uid, model.st_gid);
  return file;
}

}  // namespace muster::grid::node::processes
