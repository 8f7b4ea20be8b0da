#include "muster/grid/node/processes/spawn.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <ctime>

#include "muster/grid/node/processes/core_dump_guard.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::node::processes {
namespace {

enum class spawn_step { streams, user, working_directory, configuration, execute };

/// The step at which the child has failed. The child sends it to the parent through a pipe. After vfork the two share
/// their memory, but the child cannot rely on that, because ThreadSanitizer turns vfork into fork.
struct failed_step {
  spawn_step step{};
  int errno_value{};
};

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));
  out.push_back(nullptr);
  return out;
}

/// The code that the child runs between vfork and exec. The child shares the parent's memory, so it must not allocate
/// or lock. It makes its system calls directly: the C library's setuid would change all threads of the parent, and the
/// sanitizers' wrappers would mistake the child's files and signal handlers for the parent's.
class child_setup {
 public:
  child_setup(const spawn_request& request, int report_fd)
      : request_{request},
        report_fd_{report_fd},
        arguments_{pointers_to(request.arguments)},
        variables_{pointers_to(request.variables)} {}

  /// Creates the child process, and returns only in the parent. It uses vfork, which avoids copying the page tables.
  [[gnu::noinline]] pid_t start() const {
    const pid_t pid = ::vfork();
    if (pid == 0) run();
    return pid;
  }

 private:
  [[noreturn, gnu::noinline]] void run() const {
    if (request_.deadline != instant_never) die_at_deadline();
    leave_terminal_and_group();
    if (const rlimit tag{request_.tag, RLIM_INFINITY}; request_.tag != 0) ::setrlimit(RLIMIT_LOCKS, &tag);
    if (!redirect_output()) give_up(spawn_step::streams);
    // Close stdin first, because the next two steps each open a file, and the parent may have had no descriptor left.
    ::syscall(SYS_close, STDIN_FILENO);
    close_other_files();
    if (::syscall(SYS_openat, AT_FDCWD, "/dev/null", O_RDONLY) != STDIN_FILENO) give_up(spawn_step::streams);
    ::setrlimit(RLIMIT_NOFILE, &request_.open_files);
    if (request_.user && !switch_user()) give_up(spawn_step::user);
    if (request_.user && request_.user->is_dynamic) ::syscall(SYS_umask, S_IRWXG | S_IRWXO);
    const std::string& working_directory = request_.working_directory;
    if (!working_directory.empty() && ::syscall(SYS_chdir, working_directory.c_str()) != 0) {
      give_up(spawn_step::working_directory);
    }
    if (::syscall(SYS_faccessat, AT_FDCWD, request_.configuration.c_str(), R_OK) != 0) {
      report_failure(spawn_step::configuration);
    }
    reset_signals();
    execute();
    give_up(spawn_step::execute);
  }

  /// Makes the kernel kill the child at the deadline, because the parent's thread is suspended while the child hangs in
  /// chdir or exec. A successful exec deletes the timer. If there can be no timer, `spawn` kills the child afterwards.
  void die_at_deadline() const {
    sigevent action{};
    action.sigev_notify = SIGEV_SIGNAL;
    action.sigev_signo = SIGKILL;
    int timer = 0;
    if (::syscall(SYS_timer_create, CLOCK_MONOTONIC, &action, &timer) != 0) return;
    // The kernel's `itimerspec`: no interval, and then the seconds and nanoseconds of the expiry.
    const auto time_ns = std::chrono::nanoseconds{request_.deadline.time_since_epoch()}.count();
    const std::array<long, 4> expiry{0, 0, static_cast<long>(time_ns / std::nano::den),
                                     static_cast<long>(time_ns % std::nano::den)};
    ::syscall(SYS_timer_settime, timer, TIMER_ABSTIME, expiry.data(), nullptr);
  }

  /// Detaches the child from the terminal and gives it its own process group. Prefers `setpgid` to `setsid`, because a
  /// session leader may not call `setpgid`, which some programs do at startup.
  static void leave_terminal_and_group() {
    const long terminal = ::syscall(SYS_openat, AT_FDCWD, "/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    const bool has_no_terminal = terminal < 0 ? errno == ENXIO : ::syscall(SYS_ioctl, terminal, TIOCNOTTY) == 0;
    has_no_terminal ? ::syscall(SYS_setpgid, 0, 0) : ::syscall(SYS_setsid);
  }

  bool redirect_output() const {
    const auto redirect = [](int stream, const os::file_descriptor& to) {
      return !to || ::syscall(SYS_dup3, to.get(), stream, 0) == stream;
    };
    return redirect(STDOUT_FILENO, request_.standard_output) && redirect(STDERR_FILENO, request_.standard_error);
  }

  /// Closes all files except the standard streams and `report_fd_`, the pipe for failures. A successful exec closes
  /// that pipe.
  void close_other_files() const {
    ::syscall(SYS_close_range, STDERR_FILENO + 1, report_fd_ - 1, 0);
    if (::syscall(SYS_close_range, report_fd_ + 1, ~0U, 0) == 0) return;
    // Linux before 5.9 has no close_range. The limit of open files may be a billion, so close only what is open.
    const long listing = ::syscall(SYS_openat, AT_FDCWD, "/proc/self/fd", O_RDONLY | O_DIRECTORY);
    if (listing < 0) give_up(spawn_step::streams);
    alignas(dirent64) std::array<char, 4096> entries{};
    for (long length = 0; (length = ::syscall(SYS_getdents64, listing, entries.data(), entries.size())) > 0;) {
      for (long offset = 0; offset < length;) {
        const auto* entry = reinterpret_cast<const dirent64*>(entries.data() + offset);
        offset += entry->d_reclen;
        long fd = 0;
        for (const char* digit = entry->d_name; *digit >= '0'; ++digit) fd = fd * 10 + (*digit - '0');
        if (fd > STDERR_FILENO && fd != report_fd_) ::syscall(SYS_close, fd);
      }
    }
    ::syscall(SYS_close, listing);
  }

  bool switch_user() const {
#ifdef SYS_setuid32
    constexpr long setgroups_call = SYS_setgroups32, setgid_call = SYS_setgid32, setuid_call = SYS_setuid32;
#else
    constexpr long setgroups_call = SYS_setgroups, setgid_call = SYS_setgid, setuid_call = SYS_setuid;
#endif
    return ::syscall(setgroups_call, request_.groups.size(), request_.groups.data()) == 0 &&
           ::syscall(setgid_call, request_.user->group) == 0 && ::syscall(setuid_call, request_.user->user) == 0;
  }

  static void reset_signals() {
    // The kernel reads zeros as the default action in `rt_sigaction`, and as the empty signal set in `rt_sigprocmask`.
    static constexpr std::array<std::uint64_t, 8> zeros{};
    constexpr std::size_t mask_size = NSIG / 8;
    for (int number = 1; number < NSIG; ++number) ::syscall(SYS_rt_sigaction, number, zeros.data(), nullptr, mask_size);
    ::syscall(SYS_rt_sigprocmask, SIG_SETMASK, zeros.data(), nullptr, mask_size);
  }

  /// Executes the program. Returns only after a failure, with `errno` set to the most informative error.
  void execute() const {
    int reason = ENOENT;
    for (const std::string& path : request_.paths) {
      // Use execvpe, because unlike execve it passes a script without a `#!` line to the shell.
      ::execvpe(path.c_str(), arguments_.data(), variables_.data());
      const int failure = errno;
      if (failure != ENOENT && failure != ENOTDIR && failure != EACCES) return;
      // EACCES may come from a directory in PATH that the user cannot enter. So if there are several paths to try,
      // remember the error only if the file exists.
      if (request_.paths.size() == 1 || ::syscall(SYS_faccessat, AT_FDCWD, path.c_str(), F_OK) == 0) reason = failure;
    }
    errno = reason;
  }

  void report_failure(spawn_step step) const {
    const failed_step message{step, errno};
    ::syscall(SYS_write, report_fd_, &message, sizeof message);
  }

  [[noreturn]] void give_up(spawn_step step) const {
    report_failure(step);
    while (true) ::syscall(SYS_exit_group, 127);
  }

  const spawn_request& request_;
  const int report_fd_;
  const std::vector<char*> arguments_;
  const std::vector<char*> variables_;
};

std::string describe_step(spawn_step step, const spawn_request& request) {
  const std::string as_user = request.user ? fmt::format(" as the user '{}'", request.user->name) : "";
  switch (step) {
    case spawn_step::streams: return "set up the standard streams";
    case spawn_step::user: return "run" + as_user;
    case spawn_step::working_directory:
      return fmt::format("change to the working directory '{}'{}", request.working_directory, as_user);
    default: return fmt::format("execute '{}'{}", request.arguments.front(), as_user);
  }
}

}  // namespace

result<spawned_process> spawn(const spawn_request& request) {
  const auto create_error = [] {
    return fail(errc::limit_exceeded, "cannot create a process: {}", os::system_message(errno));
  };
  std::array<int, 2> pipe_fds{};
  if (::pipe2(pipe_fds.data(), O_CLOEXEC) != 0) return create_error();
  const os::file_descriptor read_end{pipe_fds[0]};
  os::file_descriptor write_end{pipe_fds[1]};

  const child_setup child{request, write_end.get()};
  const os::scoped_signal_block no_handler_runs_in_the_child{os::all_signals()};
  const core_dump_guard core_dumps;
  spawned_process out{.pid = child.start()};
  if (out.pid < 0) return create_error();
  write_end = {};

  for (failed_step failed; ::read(read_end.get(), &failed, sizeof failed) > 0;) {
    if (failed.step != spawn_step::configuration) {
      ::waitpid(out.pid, nullptr, 0);
      return fail(errc::unavailable, "cannot {}: {}", describe_step(failed.step, request),
                  os::system_message(failed.errno_value));
    }
    out.can_read_configuration = false;
  }
  if (os::now() < request.deadline) return out;
  // The timer may have killed the child, or the exec may have succeeded just in time. Make the outcome certain.
  for (const pid_t target : {out.pid, -out.pid}) ::kill(target, SIGKILL);
  ::waitpid(out.pid, nullptr, 0);
  return fail(errc::timed_out, "cannot execute '{}' in time; check the disks and network mounts that it uses",
              request.arguments.front());
}

}  // namespace muster::grid::node::processes
