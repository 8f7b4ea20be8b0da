#include "muster/grid/daemon/daemon.hpp"
#include "muster/config/number_text.hpp"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <limits>
#include <string>
#include <system_error>
#include <utility>

namespace muster::grid::daemon {
namespace {

constexpr char ready_byte = 'R';
constexpr char failed_byte = 'F';

void print_error(const std::string& program, const std::string& message) {
  std::fprintf(stderr, "%s: error: %s\n", program.c_str(), message.c_str());
  std::fflush(stderr);
}

void send_status(const os::file_descriptor& to_command, char status, const std::string& note = {}) {
  const std::string message = status + note;
  // Ignore a failed write: the command that started the daemon may have exited already.
  (void)!::write(to_command.get(), message.data(), message.size());
}

/// Lets a forked process report a failed start before the `daemon_link` exists.
struct startup {
  const daemon_options& options;
  os::file_descriptor to_command;

  /// Prints `message` and exits. The daemon still shares the standard error of the command that started it.
  [[noreturn]] void abort(const std::string& message) const {
    print_error(options.program, message);
    send_status(to_command, failed_byte);
    ::_exit(1);
  }
};

[[noreturn]] void exit_with_daemon_status(const std::string& program, const os::file_descriptor& from_daemon) {
  char status = 0;
  ssize_t bytes_read = -1;
  do {
    bytes_read = ::read(from_daemon.get(), &status, 1);
  } while (bytes_read < 0 && errno == EINTR);
  // If nothing was read, the daemon was killed or has crashed.
  if (bytes_read != 1) print_error(program, "the daemon ended before it was ready");
  if (status == failed_byte) {
    std::array<char, 1024> note{};
    if (::read(from_daemon.get(), note.data(), note.size() - 1) > 0) print_error(program, note.data());
  }
  ::_exit(bytes_read == 1 && status == ready_byte ? 0 : 1);
}

void redirect_to_null(std::initializer_list<int> descriptors) {
  const os::file_descriptor null_device{::open("/dev/null", O_RDWR | O_CLOEXEC)};
  if (!null_device) return;
  for (const int descriptor : descriptors) (void)::dup2(null_device.get(), descriptor);
}

// Opens /dev/null for each closed standard stream. Otherwise the next opened file would get that stream's file
// descriptor, and be mistaken for the stream.
void open_missing_standard_streams() {
  int fd = -1;
  do {
    fd = ::open("/dev/null", O_RDWR);  // NOLINT(android-cloexec-open): it replaces an inherited stream
  } while (fd >= 0 && fd <= STDERR_FILENO);
  if (fd >= 0) (void)::close(fd);
}

// Closes all inherited file descriptors except the three standard streams and `kept_fd`.
void close_inherited(int kept_fd) {
  constexpr unsigned first = STDERR_FILENO + 1;
  const auto kept = static_cast<unsigned>(kept_fd);
  if (kept > first) (void)::close_range(first, kept - 1, 0);
  (void)::close_range(kept + 1, ~0U, 0);
}

os::file_descriptor open_pid_file(const std::filesystem::path& file) {
  return os::file_descriptor{::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644)};
}

std::string pid_file_failure(const std::filesystem::path& file) {
  const std::string cause = os::system_message(errno);
  return fmt::format("--pidfile {}: cannot be written: {}", file.string(), cause);
}

/// The process id in the file, or 0 if it contains none.
pid_t pid_in(const std::filesystem::path& file) {
  const bytes content = os::read_file(file, 32).value_or(bytes{});
  const std::string text{content.begin(), content.end()};
  const auto number = config::parse_integer(text.substr(0, text.find('\n'))).value_or(0);
  return number > 0 && number <= std::numeric_limits<pid_t>::max() ? static_cast<pid_t>(number) : 0;
}

result<void> redirect_stream(int stream, std::string_view property, const std::string& file) {
  if (file.empty()) return {};
  const os::file_descriptor out{::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666)};
  if (out && ::dup2(out.get(), stream) == stream) return {};
  return fail(errc::unavailable, "{}={}: {}; expected a writable file in an existing directory", property, file,
              os::system_message(errno));
}

}  // namespace

result<daemon_link> daemonise(const daemon_options& options) {
  std::error_code path_error;
  const auto pid_file =
      options.pid_file.empty() ? std::filesystem::path{} : std::filesystem::absolute(options.pid_file, path_error);
  if (path_error) {
    return fail(errc::invalid_argument, "--pidfile {}: {}", options.pid_file.string(), path_error.message());
  }

  if (options.is_daemon_already) {
    if (!options.keeps_directory) std::filesystem::current_path("/", path_error);
    daemon_link link;
    link.pid_file_ = pid_file;
    if (!pid_file.empty()) link.open_pid_file_ = open_pid_file(pid_file);
    return link;
  }

  open_missing_standard_streams();
  int pipe_ends[2] = {-1, -1};
  if (::pipe2(pipe_ends, O_CLOEXEC) != 0) {
    return fail(errc::unavailable, "--daemon: cannot create a pipe: {}", os::system_message(errno));
  }
  os::file_descriptor from_daemon{pipe_ends[0]};
  startup start{options, os::file_descriptor{pipe_ends[1]}};

  std::fflush(nullptr);  // flush before the fork, or each process would print the buffered text
  const pid_t child = ::fork();
  if (child < 0) return fail(errc::unavailable, "--daemon: cannot create a process: {}", os::system_message(errno));
  if (child > 0) {
    start.to_command = {};
    (void)::waitpid(child, nullptr, 0);
    exit_with_daemon_status(options.program, from_daemon);
  }

  from_daemon = {};
  // `setsid` makes this process a session leader. A session leader that opens a terminal may acquire it as its
  // controlling terminal. So fork again: the grandchild is not a session leader.
  if (::setsid() < 0) start.abort(fmt::format("--daemon: cannot create a session: {}", os::system_message(errno)));
  const pid_t grandchild = ::fork();
  if (grandchild < 0) start.abort(fmt::format("--daemon: cannot create a process: {}", os::system_message(errno)));
  if (grandchild > 0) ::_exit(0);

  if (!options.keeps_directory && ::chdir("/") != 0) {
    start.abort(fmt::format("--daemon: cannot change to the directory /: {}", os::system_message(errno)));
  }
  if (!options.keeps_file_descriptors) {
    close_inherited(start.to_command.get());
    redirect_to_null({STDIN_FILENO});
  }
  daemon_link link;
  // Open the pid file, but do not write it yet: it may belong to a running daemon.
  if (!pid_file.empty()) {
    link.open_pid_file_ = open_pid_file(pid_file);
    if (!link.open_pid_file_) start.abort(pid_file_failure(pid_file));
  }
  link.to_command_ = std::move(start.to_command);
  link.pid_file_ = pid_file;
  link.keeps_output_ = options.keeps_file_descriptors || options.redirects_output;
  link.keeps_error_ = options.keeps_file_descriptors || options.redirects_error;
  return link;
}

result<void> redirect_standard_streams(const std::string& output_file, const std::string& error_file) {
  open_missing_standard_streams();
  if (auto redirected = redirect_stream(STDOUT_FILENO, "Ice.StdOut", output_file); !redirected) return redirected;
  return redirect_stream(STDERR_FILENO, "Ice.StdErr", error_file);
}

result<void> daemon_link::write_pid() {
  if (!open_pid_file_) return {};
  const pid_t recorded_pid = pid_in(pid_file_);
  const bool is_running = recorded_pid != 0 && (::kill(recorded_pid, 0) == 0 || errno == EPERM);
  return is_running ? result<void>{} : replace_pid();
}

result<void> daemon_link::replace_pid() {
  // Open the file again, because another daemon may have exited meanwhile and removed the file.
  if (auto reopened = open_pid_file(pid_file_)) open_pid_file_ = std::move(reopened);
  const std::string text = fmt::format("{}\n", ::getpid());
  const int fd = open_pid_file_.get();
  if (::ftruncate(fd, 0) == 0 && ::pwrite(fd, text.data(), text.size(), 0) == std::ssize(text)) return {};
  return fail(errc::unavailable, "{}", pid_file_failure(pid_file_));
}

void daemon_link::ready() {
  if (!to_command_) return;
  if (open_pid_file_ && pid_in(pid_file_) != ::getpid()) (void)replace_pid();
  std::fflush(nullptr);
  if (!keeps_output_) redirect_to_null({STDOUT_FILENO});
  if (!keeps_error_) redirect_to_null({STDERR_FILENO});
  send_status(to_command_, ready_byte);
  to_command_ = {};
}

void daemon_link::report_failed_start(const std::string& note) {
  if (!to_command_) return;
  std::fflush(nullptr);
  send_status(to_command_, failed_byte, note);
  to_command_ = {};
}

daemon_link::~daemon_link() {
  if (!open_pid_file_) return;
  std::error_code ignored;
  if (pid_in(pid_file_) != ::getpid() && std::filesystem::file_size(pid_file_, ignored) != 0) return;
  // If Ice.ChangeUser has dropped root privileges, removing the file may fail. In that case, empty it.
  if (!std::filesystem::remove(pid_file_, ignored)) (void)!::ftruncate(open_pid_file_.get(), 0);
}

}  // namespace muster::grid::daemon
