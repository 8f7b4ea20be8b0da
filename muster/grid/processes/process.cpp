#include "muster/grid/processes/process.hpp"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "muster/grid/processes/process_list.hpp"
#include "muster/grid/processes/signal_names.hpp"

namespace muster::os {

result<process> process::open(pid_t pid) {
  file_descriptor opened{static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))};
  if (opened) return process{pid, std::move(opened)};
  // EINVAL and ENOENT mean that the pid has been reused as the id of a thread.
  const bool has_exited = errno == ESRCH || errno == EINVAL || errno == ENOENT;
  return fail(has_exited ? errc::not_found : errc::unavailable, "cannot watch the process {} with pidfd_open: {}", pid,
              system_message(errno));
}

bool process::has_ended() const {
  pollfd ready{fd(), POLLIN, 0};
  return ::poll(&ready, 1, /*timeout=*/0) > 0;
}

result<void> process::signal(int number) const {
  const auto send = [&](int signo) { return ::syscall(SYS_pidfd_send_signal, fd(), signo, nullptr, 0) == 0; };
  // Signal 0 tests that the process exists. As long as it exists, no other process group can get the id `group_`.
  if (number == SIGKILL && send(0)) ::killpg(group_, SIGKILL);
  if (send(number) || errno == ESRCH) return {};
  const std::string reason = system_message(errno);
  return fail(errc::permission_denied, "cannot send {} to the process {}: {}", signal_name(number), pid_, reason);
}

process_exit process::reap() const {
  siginfo_t info{};
  if (::waitid(P_PIDFD, static_cast<id_t>(fd()), &info, WEXITED) != 0) {
    return {/*has_failed=*/false, "an unknown exit status"};
  }
  const int status = info.si_status;
  if (info.si_code == CLD_EXITED) return {status != 0, fmt::format("exit code {}", status)};
  // Like IceGrid's icegridnode, count only these signals as failures.
  const bool is_crash =
      status == SIGABRT || status == SIGBUS || status == SIGFPE || status == SIGILL || status == SIGSEGV;
  return {is_crash, "signal " + signal_name(status)};
}

std::optional<process> process::terminate_next_in_group() const {
  if (::killpg(group_, 0) != 0) return std::nullopt;
  for (const listed_process& listed : list_processes()) {
    if (listed.group != group_) continue;
    auto member = open(listed.pid);
    // getpgid takes a pid, which another process may reuse once `member` has ended. So check `has_ended` afterwards: if
    // `member` still runs, getpgid has returned the group of `member`.
    if (!member || ::getpgid(listed.pid) != group_ || member->has_ended()) continue;
    member->group_ = group_;
    if (member->signal(SIGTERM)) return *std::move(member);
  }
  return std::nullopt;
}

}  // namespace muster::os
