#include "muster/grid/node/processes/process.hpp"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <cerrno>
#include <sstream>
#include <utility>

#include "muster/grid/node/processes/signal_names.hpp"

namespace muster::grid::node::processes {

result<process> process::open(pid_t pid) {
  os::file_descriptor opened{static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))};
  if (opened) return process{pid, std::move(opened)};
  // Also treat EINVAL and ENOENT as "exited": they mean that the pid has been reused as the id of a thread.
  const bool has_exited = errno == ESRCH || errno == EINVAL || errno == ENOENT;
  return fail(has_exited ? errc::not_found : errc::unavailable, "cannot watch the process {} with pidfd_open: {}", pid,
              os::system_message(errno));
}

result<process> process::open(const process_id& id) {
  // Open the pidfd before comparing start times. If the expected process still has the pid afterwards, the pidfd must
  // refer to it.
  auto opened = open(id.pid);
  if (!opened) return opened;
  if (const auto listed = read_process(id.pid); listed && listed->id() == id) return opened;
  return fail(errc::not_found, "the process {} has exited", id.pid);
}

result<void> process::check_support() {
  const os::file_descriptor self{static_cast<int>(::syscall(SYS_pidfd_open, ::getpid(), 0))};
  if (self && ::syscall(SYS_pidfd_send_signal, self.get(), 0, nullptr, 0) == 0) return {};
  const int errno_value = errno;
  utsname system{};
  ::uname(&system);
  std::pair version{0, 0};
  char dot{};
  std::istringstream{system.release} >> version.first >> dot >> version.second;
  std::string cause;
  if (version < std::pair{5, 3}) {
    cause = fmt::format("; the kernel is Linux {}, and a node needs 5.3 or later", system.release);
  } else if (errno_value == ENOSYS || errno_value == EPERM || errno_value == EACCES) {
    cause =
        "; a seccomp filter forbids this system call, so update the container runtime, or allow the call in systemd's "
        "SystemCallFilter";
  }
  return fail(errc::unsupported, "cannot watch servers with {}: {}{}", self ? "pidfd_send_signal" : "pidfd_open",
              os::system_message(errno_value), cause);
}

bool process::has_ended() const {
  pollfd ready{fd(), POLLIN, 0};
  return ::poll(&ready, 1, /*timeout=*/0) > 0;
}

result<void> process::signal(int number) const {
  if (::syscall(SYS_pidfd_send_signal, fd(), number, nullptr, 0) == 0 || errno == ESRCH) return {};
  const std::string reason = os::system_message(errno);
  return fail(errc::permission_denied, "cannot send {} to the process {}: {}", signal_name(number), pid_, reason);
}

}  // namespace muster::grid::node::processes
