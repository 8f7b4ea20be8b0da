// Wrappers that unblock signals in the programs that `posix_spawn`, `system` and `popen` start without `fork`. The
// linker's option `--wrap=NAME` redirects calls of NAME to `__wrap_NAME`, and calls of `__real_NAME` to the C library
// (ld(1)). Unless a thread has called `unblock_signals_in_started_programs`, the C library does its work as usual.
//
// The symbols `__real_*` exist only with those options. So this file is compiled alone, and no other file refers to it:
// a program that is linked without the options does not get it.
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <map>
#include <string_view>

#include "muster/base/mutex.hpp"
#include "muster/os/started_programs.hpp"

namespace muster::os {

using spawn_function = int(pid_t*, const char*, const posix_spawn_file_actions_t*, const posix_spawnattr_t*,
                           char* const*, char* const*);

spawn_function real_posix_spawn asm("__real_posix_spawn");
spawn_function real_posix_spawnp asm("__real_posix_spawnp");
int real_system(const char* command) asm("__real_system");
FILE* real_popen(const char* command, const char* mode) asm("__real_popen");
int real_pclose(FILE* stream) asm("__real_pclose");

// The wrappers are weak symbols, so that a program can define its own.
[[gnu::weak]] spawn_function wrapped_posix_spawn asm("__wrap_posix_spawn");
[[gnu::weak]] spawn_function wrapped_posix_spawnp asm("__wrap_posix_spawnp");
[[gnu::weak]] int wrapped_system(const char* command) asm("__wrap_system");
[[gnu::weak]] FILE* wrapped_popen(const char* command, const char* mode) asm("__wrap_popen");
[[gnu::weak]] int wrapped_pclose(FILE* stream) asm("__wrap_pclose");

namespace {

/// Calls `spawn`, and adds an empty signal mask to the attributes unless they have a mask.
int spawn_unblocked(spawn_function& spawn, pid_t* child, const char* file, const posix_spawn_file_actions_t* actions,
                    const posix_spawnattr_t* given, char* const* arguments, char* const* environment) {
  short flags = 0;
  if (given != nullptr) posix_spawnattr_getflags(given, &flags);
  if (!unblocks_signals_in_started_programs() || (flags & POSIX_SPAWN_SETSIGMASK) != 0) {
    return spawn(child, file, actions, given, arguments, environment);
  }
  // On Linux the attributes are plain data, so they can be copied and need not be destroyed.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  if (given != nullptr) attributes = *given;
  sigset_t no_signals;
  sigemptyset(&no_signals);
  posix_spawnattr_setsigmask(&attributes, &no_signals);
  posix_spawnattr_setflags(&attributes, static_cast<short>(flags | POSIX_SPAWN_SETSIGMASK));
  return spawn(child, file, actions, &attributes, arguments, environment);
}

/// Starts `sh -c COMMAND`. Returns 0 or an `errno` value, as `posix_spawn` does.
int spawn_shell(pid_t& child, const char* command, const posix_spawn_file_actions_t* actions) {
  const std::array<const char*, 5> arguments{"sh", "-c", "--", command, nullptr};
  return spawn_unblocked(real_posix_spawn, &child, "/bin/sh", actions, /*given=*/nullptr,
                         const_cast<char* const*>(arguments.data()), environ);
}

/// Waits for the child to exit. Returns its status from `waitpid`, or -1.
int wait_for_status(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0) {
    if (errno != EINTR) return -1;
  }
  return status;
}

/// The open streams of `popen`. POSIX demands that a later command of `popen` does not inherit them, because it would
/// keep their pipes open.
struct command_streams {
  static constexpr pid_t owned_by_c_library = 0;

  checked_mutex mutex;
  std::map<int, pid_t> shells MUSTER_GUARDED_BY(mutex);  ///< the shell's process id, by the stream's file descriptor
};

command_streams& open_streams() {
  // The table is never destroyed, because a static object may close its stream during `exit`.
  static auto* const streams = new command_streams;
  return *streams;
}

/// Does what `popen` does, and adds the stream to `shells`. The stream is always close-on-exec, because the C library's
/// own `popen` does not know it, and would let later commands inherit it.
FILE* open_command(const char* command, std::string_view mode, std::map<int, pid_t>& shells) {
  const bool reads = mode.contains('r');
  const bool writes = mode.contains('w');
  if (reads == writes || mode.find_first_not_of("rwe") != std::string_view::npos) {
    errno = EINVAL;
    return nullptr;
  }
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return nullptr;
  const int own_end = reads ? ends[0] : ends[1];
  const int shell_end = reads ? ends[1] : ends[0];
  // Remove stale entries for these descriptors, left by streams that were closed without `wrapped_pclose`.
  for (const int end : ends) shells.erase(end);

  FILE* const stream = ::fdopen(own_end, reads ? "r" : "w");
  int failure = stream == nullptr ? errno : 0;
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (const auto& [earlier_end, shell] : shells) {
    if (failure == 0) failure = posix_spawn_file_actions_addclose(&actions, earlier_end);
  }
  const int standard_stream = reads ? STDOUT_FILENO : STDIN_FILENO;
  if (failure == 0) failure = posix_spawn_file_actions_adddup2(&actions, shell_end, standard_stream);
  pid_t shell = 0;
  if (failure == 0) failure = spawn_shell(shell, command, &actions);
  posix_spawn_file_actions_destroy(&actions);
  ::close(shell_end);

  if (failure != 0) {
    stream != nullptr ? std::fclose(stream) : ::close(own_end);
    errno = failure;
    return nullptr;
  }
  shells[own_end] = shell;
  return stream;
}

}  // namespace

int wrapped_posix_spawn(pid_t* child, const char* file, const posix_spawn_file_actions_t* actions,
                        const posix_spawnattr_t* attributes, char* const* arguments, char* const* environment) {
  return spawn_unblocked(real_posix_spawn, child, file, actions, attributes, arguments, environment);
}

int wrapped_posix_spawnp(pid_t* child, const char* file, const posix_spawn_file_actions_t* actions,
                         const posix_spawnattr_t* attributes, char* const* arguments, char* const* environment) {
  return spawn_unblocked(real_posix_spawnp, child, file, actions, attributes, arguments, environment);
}

// Unlike the C library's `system`, this wrapper does not make the whole process ignore SIGINT and SIGQUIT while it
// waits. If it did, and its call overlapped with a call of the real `system`, each would restore the signal actions
// that the other had set, and the signals could stay ignored forever.
int wrapped_system(const char* command) {
  if (command == nullptr || !unblocks_signals_in_started_programs()) return real_system(command);
  pid_t shell = 0;
  const int failure = spawn_shell(shell, command, /*actions=*/nullptr);
  if (failure == 0) return wait_for_status(shell);
  errno = failure;
  return W_EXITCODE(127, 0);
}

FILE* wrapped_popen(const char* command, const char* mode) {
  auto& streams = open_streams();
  const mutex_guard lock{streams.mutex};
  if (unblocks_signals_in_started_programs()) return open_command(command, mode, streams.shells);
  FILE* const stream = real_popen(command, mode);
  if (stream != nullptr) streams.shells[::fileno(stream)] = command_streams::owned_by_c_library;
  return stream;
}

int wrapped_pclose(FILE* stream) {
  const int own_end = ::fileno(stream);
  // Set close-on-exec, so that no new command inherits the stream between the removal of its entry and its closing.
  ::fcntl(own_end, F_SETFD, FD_CLOEXEC);
  auto& streams = open_streams();
  mutex_lock lock{streams.mutex};
  const auto entry = streams.shells.extract(own_end);
  lock.unlock();
  if (!entry || entry.mapped() == command_streams::owned_by_c_library) return real_pclose(stream);
  std::fclose(stream);
  return wait_for_status(entry.mapped());
}

}  // namespace muster::os
