#include "muster/grid/daemon/new_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "muster/os/file.hpp"

namespace muster::grid::daemon {
namespace {

/// Gives the file `from` the name `to`, unless that name exists. Tries `RENAME_NOREPLACE` and then a hard link, because
/// some file systems support only one of them.
bool publish_without_replacing(const char* from, const char* to) {
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return true;
  return errno == EINVAL && ::link(from, to) == 0;
}

}  // namespace

result<void> create_new_file(const std::filesystem::path& file, std::string_view content, mode_t mode) {
  const auto failure = fmt::format("cannot create '{}'", file.string());
  std::string temporary = file.string() + ".XXXXXX";
  const os::file_descriptor out{::mkostemp(temporary.data(), O_CLOEXEC)};
  if (!out) return os::storage_failure(errno, failure);
  auto outcome = os::write_all(out.get(), bytes{content.begin(), content.end()}, file);
  if (outcome && (::fchmod(out.get(), mode) != 0 || ::fsync(out.get()) != 0 ||
                  !publish_without_replacing(temporary.c_str(), file.c_str()))) {
    outcome = errno == EEXIST ? fail(errc::already_exists, "'{}' exists already", file.string())
                              : os::storage_failure(errno, failure);
  }
  ::unlink(temporary.c_str());
  return outcome ? os::sync_directory(file.has_parent_path() ? file.parent_path() : ".") : outcome;
}

}  // namespace muster::grid::daemon
