#include "muster/grid/replication/store/reader_process.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

/// Whether another process has locked this byte of LMDB's lock file. Each process that opens the database locks byte 0,
/// and each reader also locks the byte whose offset is its process id.
bool is_byte_locked(const os::file_descriptor& file, off_t offset) {
  struct flock range{};
  range.l_type = F_WRLCK;
  range.l_start = offset;
  range.l_len = 1;
  return ::fcntl(file.get(), F_GETLK, &range) == 0 && range.l_type != F_UNLCK;
}

result<void> continue_in_child() {
  const pid_t child = ::fork();
  if (child < 0) {
    return fail(errc::unavailable, "cannot create a process to read the database: {}", os::system_message(errno));
  }
  if (child == 0) {
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
    return {};
  }
  int status = 0;
  const bool has_exited = ::waitpid(child, &status, 0) == child && WIFEXITED(status);
  ::_exit(has_exited ? WEXITSTATUS(status) : 1);
}

}  // namespace

result<void> become_reader(const std::filesystem::path& directory) {
  const auto name = directory / "lock.mdb";
  const os::file_descriptor lock_file{::open(name.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!lock_file) return {};
  // Fail if a replica is running and the lock file is not writable. On a read-only mount LMDB would read without
  // registering as a reader, so the replica could overwrite the pages that this process is reading.
  if (is_byte_locked(lock_file, 0) && ::access(name.c_str(), W_OK) != 0) {
    return fail(errc::permission_denied,
                "cannot write '{}' ({}), which is required to read the database of a running replica; run as the "
                "replica's user, on a writable mount",
                name.string(), os::system_message(errno));
  }
  // LMDB identifies readers by process id, so fork until no other reader has this process's id. Also avoid id 1: a
  // replica that starts later in another container may have that id. If the id still clashes after the last attempt,
  // LMDB reports the clash.
  constexpr int attempts = 16;
  for (int i = 0; i < attempts && (::getpid() == 1 || is_byte_locked(lock_file, ::getpid())); ++i) {
    if (auto forked = continue_in_child(); !forked) return forked;
  }
  return {};
}

}  // namespace muster::grid::replication
