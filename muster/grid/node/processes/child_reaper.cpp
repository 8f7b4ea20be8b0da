#include "muster/grid/node/processes/child_reaper.hpp"

#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <mutex>

#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/processes/signal_names.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::node::processes {
namespace {

/// The eventfd that SIGCHLD triggers. It is never closed, because the signal handler may run at any time.
int child_event() {
  static const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  return event;
}

void on_child_signal(int /*number*/) {
  const int errno_value = errno;
  ::eventfd_write(child_event(), 1);
  errno = errno_value;
}

std::optional<process_exit> reap(pid_t pid) {
  siginfo_t info{};
  if (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG) != 0 || info.si_pid == 0) return std::nullopt;
  const int status = info.si_status;
  if (info.si_code == CLD_EXITED) {
    return process_exit{status != 0, fmt::format("exit code {}", status), status == 0, status};
  }
  // Like IceGrid's icegridnode, count only these signals as failures.
  const bool is_crash =
      status == SIGABRT || status == SIGBUS || status == SIGFPE || status == SIGILL || status == SIGSEGV;
  return process_exit{is_crash, "signal " + signal_name(status)};
}

}  // namespace

result<int> child_reaper::start() {
  struct sigaction action{};
  action.sa_handler = on_child_signal;
  action.sa_flags = SA_RESTART | SA_NOCLDSTOP;
  if (child_event() < 0 || ::sigaction(SIGCHLD, &action, nullptr) != 0) {
    return fail(errc::unavailable, "cannot watch processes: {}", os::system_message(errno));
  }
  // Become the parent of orphaned descendants. A failure is ignored: process 1 then gets them, and only their exit
  // statuses are lost.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
  // Trigger a first reap, because children started before this process called exec may already have exited.
  ::eventfd_write(child_event(), 1);
  return child_event();
}

std::shared_ptr<child_reaper::claim> child_reaper::claim_exit(pid_t pid) {
  const mutex_guard lock{mutex_};
  return claims_[pid] = std::make_shared<claim>(claim{pid});
}

std::optional<process_exit> child_reaper::take_exit(claim& claimed) {
  const mutex_guard lock{mutex_};
  if (const auto found = claims_.find(claimed.pid); found != claims_.end() && found->second.get() == &claimed) {
    claimed.exit = reap(claimed.pid);
    claims_.erase(found);
  }
  return claimed.exit;
}

std::vector<pid_t> child_reaper::unclaimed_children() {
  const mutex_guard lock{mutex_};  // the kernel's list may skip a child if another is reaped meanwhile
  auto children = children_of(::getpid());
  std::erase_if(children, [this](pid_t child) MUSTER_REQUIRES(mutex_) { return claims_.contains(child); });
  return children;
}

bool child_reaper::reap_ended() {
  eventfd_t ignored{};
  ::eventfd_read(child_event(), &ignored);
  const mutex_guard lock{mutex_};
  while (true) {
    siginfo_t info{};
    if (::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) return true;
    if (const auto claimed = claims_.extract(info.si_pid)) {
      claimed.mapped()->exit = reap(info.si_pid);
      continue;
    }
    const std::unique_lock no_starts{starts_, std::try_to_lock};
    if (!no_starts || (::getpid() != 1 && ::getpgid(info.si_pid) == ::getpgrp())) return false;
    (void)reap(info.si_pid);
  }
}

}  // namespace muster::grid::node::processes
