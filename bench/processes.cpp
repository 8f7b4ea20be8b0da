#include "bench/processes.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <fstream>
#include <iterator>
#include <set>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/format.h>

namespace muster::bench {

using namespace std::chrono_literals;

work_directory::work_directory(const std::filesystem::path& parent) {
  auto pattern = (parent / "muster-bench-XXXXXX").string();
  if (::mkdtemp(pattern.data()) == nullptr) {
    throw std::system_error{errno, std::generic_category(),
                            fmt::format("cannot create a folder in {}", parent.string())};
  }
  path_ = pattern;
}

work_directory::~work_directory() {
  std::error_code ignored;  // leftover temporary files are harmless
  std::filesystem::remove_all(path_, ignored);
}

std::filesystem::path work_directory::make(const std::string& name) {
  auto path = path_ / fmt::format("{:03}-{}", ++folder_count_, name);
  std::filesystem::create_directories(path);
  return path;
}

std::uint16_t free_port() {
  static std::set<std::uint16_t> used_ports;
  for (;;) {
    const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) throw std::system_error{errno, std::generic_category(), "cannot create a socket"};
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    const bool is_bound = ::bind(probe, reinterpret_cast<const sockaddr*>(&address), size) == 0 &&
                          ::getsockname(probe, reinterpret_cast<sockaddr*>(&address), &size) == 0;
    const int error_number = errno;
    ::close(probe);
    if (!is_bound) throw std::system_error{error_number, std::generic_category(), "cannot bind a port on 127.0.0.1"};
    const auto port = ntohs(address.sin_port);
    if (used_ports.insert(port).second) return port;
  }
}

process::process(const std::vector<std::string>& command, std::filesystem::path log, standard_streams streams)
    : log_{std::move(log)} {
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (const auto& argument : command) arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);

  const auto parent = ::getpid();
  const int log_fd = ::open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (log_fd < 0) throw std::system_error{errno, std::generic_category(), log_.string()};
  pid_ = ::fork();
  if (pid_ < 0) throw std::system_error{errno, std::generic_category(), "fork"};
  if (pid_ == 0) {
    // Only async-signal-safe calls are allowed between fork and exec.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(126);  // the parent died before prctl
    const int input_fd = streams.in >= 0 ? streams.in : ::open("/dev/null", O_RDONLY);
    ::dup2(input_fd, STDIN_FILENO);
    ::dup2(streams.out >= 0 ? streams.out : log_fd, STDOUT_FILENO);
    ::dup2(log_fd, STDERR_FILENO);
    ::execvp(arguments.front(), arguments.data());
    const char* reason = std::strerror(errno);
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, reason, std::strlen(reason));
    ::_exit(127);
  }
  ::close(log_fd);
}

process::~process() { kill(); }

void process::reap(bool should_wait) {
  int status = 0;
  pid_t reaped_pid = 0;
  do {
    reaped_pid = ::waitpid(pid_, &status, should_wait ? 0 : WNOHANG);
  } while (reaped_pid < 0 && errno == EINTR);
  if (reaped_pid != 0) has_ended_ = true;
}

bool process::is_running() {
  if (!has_ended_) reap(/*should_wait=*/false);
  return !has_ended_;
}

std::string process::log_tail() const {
  std::ifstream file{log_};
  std::string text{std::istreambuf_iterator<char>{file}, {}};
  constexpr std::size_t tail_bytes = 2000;
  return text.size() > tail_bytes ? text.substr(text.size() - tail_bytes) : text;
}

void process::kill() {
  if (has_ended_) return;
  ::kill(pid_, SIGKILL);
  reap(/*should_wait=*/true);
}

void process::stop() {
  if (has_ended_) return;
  ::kill(pid_, SIGTERM);
  const auto deadline = clock::now() + 20s;
  while (is_running() && clock::now() < deadline) {
    std::this_thread::sleep_for(2ms);  // tidy: allow, because the loop polls another process
  }
  kill();
}

void process::suspend() {
  ::kill(pid_, SIGSTOP);
  siginfo_t info{};
  ::waitid(P_PID, static_cast<id_t>(pid_), &info, WSTOPPED | WEXITED | WNOWAIT);
}

memory_use process::memory() const {
  std::ifstream status{fmt::format("/proc/{}/status", pid_)};
  memory_use usage;
  std::string word;
  while (status >> word) {
    std::uint64_t kibibytes = 0;
    if (word == "RssAnon:" && status >> kibibytes) usage.anonymous_bytes = kibibytes * 1024;
    if (word == "RssFile:" && status >> kibibytes) usage.mapped_bytes = kibibytes * 1024;
  }
  return usage;
}

std::ptrdiff_t process::thread_count() const {
  return std::distance(std::filesystem::directory_iterator{fmt::format("/proc/{}/task", pid_)}, {});
}

std::ptrdiff_t process::socket_count() const {
  const std::filesystem::directory_iterator files{fmt::format("/proc/{}/fd", pid_)};
  return std::count_if(begin(files), end(files), [](const auto& file) {
    std::error_code closed_meanwhile;
    return file.is_socket(closed_meanwhile);
  });
}

std::chrono::nanoseconds process::processor_time() const {
  // The process's CPU clock includes the time of threads that have ended.
  clockid_t id{};
  timespec cpu_time{};
  if (::clock_getcpuclockid(pid_, &id) != 0 || ::clock_gettime(id, &cpu_time) != 0) return {};
  return std::chrono::seconds{cpu_time.tv_sec} + std::chrono::nanoseconds{cpu_time.tv_nsec};
}

}  // namespace muster::bench
