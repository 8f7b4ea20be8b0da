#include "muster/grid/replication/store/data_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include "muster/grid/replication/store/database_reader.hpp"

namespace muster::grid::replication {
namespace {

constexpr mode_t lock_mode = 0640;
constexpr const char* lock_name = "muster.lock";

/// Reads the process id from a lock file and returns "process <pid>", for use in an error message. Returns "another
/// process" if the file contains no id.
std::string lock_owner(int fd) {
  std::array<char, 32> text{};
  const ssize_t bytes_read = ::pread(fd, text.data(), text.size(), 0);
  std::string_view line{text.data(), bytes_read > 0 ? static_cast<std::size_t>(bytes_read) : 0};
  line = line.substr(0, line.find('\n'));
  const bool is_number = !line.empty() && line.find_first_not_of("0123456789") == std::string_view::npos;
  return is_number ? fmt::format("process {}", line) : "another process";
}

/// Returns `invalid_argument` for problems that the operator can solve with another path or permission, and a storage
/// failure for all others.
std::unexpected<error> failure_to(const std::string& action, int errno_value) {
  switch (errno_value) {
    case EACCES:
    case EPERM:
    case EROFS:
    case ENOTDIR:
    case ENOENT:
    case ENAMETOOLONG:
    case ELOOP: return fail(errc::invalid_argument, "cannot {}: {}", action, os::system_message(errno_value));
    default: return os::storage_failure(errno_value, "cannot " + action);
  }
}

/// Locks the database directory. The error for a directory in use names the exception that IceGrid prints in this case,
/// because scripts look for it.
result<os::file_descriptor> lock(const std::filesystem::path& directory) {
  const std::filesystem::path name = directory / lock_name;
  os::file_descriptor fd{::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, lock_mode)};
  if (!fd) return failure_to(fmt::format("write in the database directory '{}'", directory.string()), errno);
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) {
      return fail(errc::locked,
                  "the database directory '{}' is in use by {}: each replica needs its own directory "
                  "(IceUtil::FileLockException)",
                  directory.string(), lock_owner(fd.get()));
    }
    return fail(errc::io_error, "cannot lock '{}': {}", name.string(), os::system_message(errno));
  }
  // The process id is only information for people: the lock works without it. So a failure to write it, for example on
  // a full disk, is ignored.
  const std::string owner = fmt::format("{}\n", ::getpid());
  if (::ftruncate(fd.get(), 0) == 0) (void)!::pwrite(fd.get(), owner.data(), owner.size(), 0);
  return fd;
}

/// Takes a read lock on `icedb.lock`. This keeps Ice's own ("stock") `icegridregistry` out of the directory, because
/// that program needs a write lock on the file before it opens its database.
result<os::file_descriptor> lock_out_stock(const std::filesystem::path& directory) {
  const std::filesystem::path name = directory / "icedb.lock";
  os::file_descriptor fd{::open(name.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, lock_mode)};
  if (!fd) return failure_to(fmt::format("open the lock file '{}'", name.string()), errno);
  struct flock whole_file{};
  whole_file.l_type = F_RDLCK;
  if (::fcntl(fd.get(), F_OFD_SETLK, &whole_file) == 0) return fd;
  if (errno != EAGAIN && errno != EACCES) return failure_to(fmt::format("lock '{}'", name.string()), errno);
  return fail(errc::locked,
              "the database directory '{}' is in use by a stock icegridregistry ({}); stop it first "
              "(IceUtil::FileLockException)",
              directory.string(), lock_owner(fd.get()));
}

/// Creates the directory if its parent exists. Returns whether the directory existed before.
result<bool> make_directory(const std::filesystem::path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) == 0) {
    if (!S_ISDIR(status.st_mode)) {
      return fail(errc::invalid_argument, "'{}' is a file, but the database needs a directory", path.string());
    }
    return true;
  }
  if (errno != ENOENT) return failure_to(fmt::format("access the database directory '{}'", path.string()), errno);
  const std::filesystem::path parent = path.has_parent_path() ? path.parent_path() : std::filesystem::path{"."};
  if (::mkdir(path.c_str(), os::directory_mode) != 0) {
    if (errno == ENOENT && ::stat(parent.c_str(), &status) != 0) {
      return fail(errc::invalid_argument,
                  "cannot create the database directory '{}': its parent '{}' does not exist; create it first",
                  path.string(), parent.string());
    }
    return failure_to(fmt::format("create the database directory '{}'", path.string()), errno);
  }
  if (auto synced = os::sync_directory(path / ".."); !synced) return fail(std::move(synced).error());
  return false;
}

/// Fails if the database belongs to another program or a later version. Corruption is left to the store, which can
/// repair it. But an unreadable file is rejected if nothing shows that the directory is Muster's.
result<void> check_compatible(const std::filesystem::path& path, bool has_lock_file) {
  const auto database = database_reader::open(path);
  auto checked = database ? database->check_metadata() : fail(database.error());
  if (checked || checked.error().code == errc::not_found) return {};
  if (checked.error().code == errc::permission_denied) {
    return fail(errc::invalid_argument, "{}", checked.error().message);
  }
  if (checked.error().code != errc::corrupt) return checked;
  if (has_lock_file || (database && database->format() != 0)) return {};
  return fail(errc::incompatible,
              "'{}' is not an LMDB database that this version can read: give muster a directory of its own, or restore "
              "a backup (muster db restore)",
              (path / "data.mdb").string());
}

}  // namespace

result<data_directory> data_directory::acquire(const std::filesystem::path& directory) {
  // Removes a trailing slash.
  const std::filesystem::path path = directory.has_filename() ? directory : directory.parent_path();
  if (path.empty()) return fail(errc::invalid_argument, "the path of the database directory is empty");
  auto existed = make_directory(path);
  if (!existed) return fail(std::move(existed).error());
  // A directory without `muster.lock` may belong to another program, so we check its database before we leave lock
  // files there. If `muster.lock` exists, we take the lock first, because another replica may be writing right now.
  const bool has_lock_file = *existed && ::access((path / lock_name).c_str(), F_OK) == 0;
  if (*existed && !has_lock_file) {
    if (auto checked = check_compatible(path, has_lock_file); !checked) return fail(std::move(checked).error());
  }
  auto locked = lock(path);
  if (!locked) return fail(std::move(locked).error());
  auto stock_lock = lock_out_stock(path);
  if (!stock_lock) return fail(std::move(stock_lock).error());
  if (has_lock_file) {
    if (auto checked = check_compatible(path, has_lock_file); !checked) return fail(std::move(checked).error());
  }
  return data_directory{path, std::move(*locked), std::move(*stock_lock)};
}

}  // namespace muster::grid::replication
