#include "muster/grid/node/processes/directory.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <memory>

namespace muster::grid::node::processes {
namespace {

/// Writes all of `content`. Returns false and sets `errno` if it fails.
bool write_fully(int fd, std::string_view content) {
  while (!content.empty()) {
    const ssize_t written = ::write(fd, content.data(), content.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) content.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

}  // namespace

result<void> check_file_name(const std::string& name) {
  const bool is_one_component = !name.contains('/') && !name.contains('\0');
  if (is_one_component && !name.empty() && name != "." && name != ".." && name.size() <= NAME_MAX) return {};
  return fail(errc::invalid_argument,
              "'{}' cannot be the name of a file; it must have 1 to {} bytes, must not contain '/', and must not be "
              "'.' or '..'",
              name, NAME_MAX);
}

result<directory> directory::open_or_make(const std::filesystem::path& location, mode_t mode) {
  std::error_code ignored;
  std::string absolute = std::filesystem::absolute(location, ignored).string();
  while (absolute.size() > 1 && absolute.ends_with('/')) absolute.pop_back();
  const auto failure_to = [&](std::string_view verb) {
    const int errno_value = errno;
    return os::storage_failure(errno_value, fmt::format("cannot {} the directory '{}'", verb, absolute));
  };
  const bool is_new = ::mkdir(absolute.c_str(), mode) == 0;
  if (!is_new && errno != EEXIST) return failure_to("make");
  os::file_descriptor opened{::open(absolute.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!opened) return failure_to("open");
  if (is_new) (void)::fchmod(opened.get(), mode);  // ignore errors: some file systems do not support modes
  return directory{std::move(opened), std::move(absolute)};
}

std::string directory::path_of(std::string_view name) const { return fmt::format("{}/{}", path_, name); }

std::unexpected<error> directory::failure(std::string_view verb, std::string_view name) const {
  const int errno_value = errno;
  return os::storage_failure(errno_value, fmt::format("cannot {} '{}'", verb, path_of(name)));
}

result<std::vector<std::string>> directory::names() const {
  // Open the directory again, because each listing needs its own read position.
  const int listing_fd = ::openat(fd(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (listing_fd < 0) return failure("list", "");
  const std::unique_ptr<DIR, int (*)(DIR*)> listing{::fdopendir(listing_fd), &::closedir};
  if (!listing) {
    const os::file_descriptor closer{listing_fd};
    return failure("list", "");
  }
  std::vector<std::string> out;
  for (errno = 0; const dirent* entry = ::readdir(listing.get()); errno = 0) {
    if (const std::string_view name = entry->d_name; name != "." && name != "..") out.emplace_back(name);
  }
  if (errno != 0) return failure("list", "");
  return out;
}

result<directory> directory::open_child(const std::string& name) const {
  if (auto opened = open_file(name, O_RDONLY | O_DIRECTORY)) return directory{std::move(opened), path_of(name)};
  if (errno == ENOENT) return fail(errc::not_found, "the directory '{}' does not exist", path_of(name));
  if (errno != ENOTDIR && errno != ELOOP) return failure("open", name);
  return fail(errc::conflict, "'{}' is a file or a symbolic link; it must be a directory", path_of(name));
}

result<void> directory::make_child(const std::string& name, const std::optional<account>& owner) const {
  if (::mkdirat(fd(), name.c_str(), public_mode) != 0) return errno == EEXIST ? result<void>{} : failure("make", name);
  if (!owner) return {};
  const os::file_descriptor child = open_file(name, O_RDONLY | O_DIRECTORY);
  if (!child || ::fchown(child.get(), owner->user, owner->group) != 0) return failure("change the owner of", name);
  return {};
}

result<directory> directory::open_or_make_child(const std::string& name, const std::optional<account>& owner) const {
  if (auto created = make_child(name, owner); !created) return fail(created.error());
  return open_child(name);
}

os::file_descriptor directory::open_file(const std::string& name, int flags) const {
  return os::file_descriptor{
      ::openat(fd(), name.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, os::file_mode)};
}

result<std::string> directory::read(const std::string& name, std::size_t bytes_max) const {
  const os::file_descriptor in = open_file(name, O_RDONLY);
  if (!in && errno == ENOENT) return "";
  std::string out(bytes_max, '\0');
  const ssize_t bytes_read = in ? ::read(in.get(), out.data(), out.size()) : -1;
  if (bytes_read < 0) return failure("read", name);
  out.resize(static_cast<std::size_t>(bytes_read));
  return out;
}

result<void> directory::write(const std::string& name, std::string_view content,
                              const std::optional<account>& owner) const {
  if (!content.empty() && read(name, content.size() + 1).value_or("") == content) return {};
  constexpr const char* temporary = ".new";
  ::unlinkat(fd(), temporary, 0);
  const os::file_descriptor out = open_file(temporary, O_WRONLY | O_CREAT | O_EXCL);
  const bool is_complete =
      out && write_fully(out.get(), content) && (!owner || ::fchown(out.get(), owner->user, owner->group) == 0);
  if (is_complete && ::renameat(fd(), temporary, fd(), name.c_str()) == 0) return {};
  auto write_error = failure("write", name);
  ::unlinkat(fd(), temporary, 0);
  return write_error;
}

}  // namespace muster::grid::node::processes
