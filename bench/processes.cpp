#include "bench/processes.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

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
  auto path = path_ / fmt::format("{:03}-{}", ++made_, name);
  std::filesystem::create_directories(path);
  return path;
}

std::uint16_t free_port() {
  static std::set<std::uint16_t> given;
  for (;;) {
    const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (probe < 0) throw std::system_error{errno, std::generic_category(), "cannot create a socket"};
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    const bool bound = ::bind(probe, reinterpret_cast<const sockaddr*>(&address), size) == 0 &&
                       ::getsockname(probe, reinterpret_cast<sockaddr*>(&address), &size) == 0;
    const int cause = errno;
    ::close(probe);
    if (!bound) throw std::system_error{cause, std::generic_category(), "cannot bind a port on 127.0.0.1"};
    const auto port = ntohs(address.sin_port);
    if (given.insert(port).second) return port;
  }
}

process::process(const std::vector<std::string>& command, std::filesystem::path log, standard_streams streams)
    : log_{std::move(log)} {
  std::vector<char*> arguments;
  arguments.reserve(command.size() + 1);
  for (const auto& argument : command) arguments.push_back(const_cast<char*>(argument.c_str()));
  arguments.push_back(nullptr);

  const auto parent = ::getpid();
  const int out = ::open(log_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (out < 0) throw std::system_error{errno, std::generic_category(), log_.string()};
  pid_ = ::fork();
  if (pid_ < 0) throw std::system_error{errno, std::generic_category(), "fork"};
  if (pid_ == 0) {
    // Only async-signal-safe calls are allowed between fork and exec.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(126);
    const int in = streams.in >= 0 ? streams.in : ::open("/dev/null", O_RDONLY);
    ::dup2(in, STDIN_FILENO);
    ::dup2(streams.out >= 0 ? streams.out : out, STDOUT_FILENO);
    ::dup2(out, STDERR_FILENO);
    ::execvp(arguments.front(), arguments.data());
    const char* cause = std::strerror(errno);
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, cause, std::strlen(cause));
    ::_exit(127);
  }
  ::close(out);
}

process::~process() { kill(); }

void process::reap(bool waits) {
  int status = 0;
  pid_t got = 0;
  do {
    got = ::waitpid(pid_, &status, waits ? 0 : WNOHANG);
  } while (got < 0 && errno == EINTR);
  if (got != 0) ended_ = true;
}

bool process::is_running() {
  if (!ended_) reap(false);
  return !ended_;
}

std::string process::log_tail() const {
  std::ifstream file{log_};
  std::string text{std::istreambuf_iterator<char>{file}, {}};
  constexpr std::size_t enough = 2000;
  return text.size() > enough ? text.substr(text.size() - enough) : text;
}

void process::kill() {
  if (ended_) return;
  ::kill(pid_, SIGKILL);
  reap(true);
}

void process::stop() {
  if (ended_) return;
  ::kill(pid_, SIGTERM);
  const auto deadline = clock::now() + 20s;
  while (is_running() && clock::now() < deadline) {
    std::this_thread::sleep_for(2ms);  // tidy: allow, because it polls another process
  }
  kill();
}

void process::suspend() {
  ::kill(pid_, SIGSTOP);
  siginfo_t stopped{};
  ::waitid(P_PID, static_cast<id_t>(pid_), &stopped, WSTOPPED | WEXITED | WNOWAIT);
}

memory_use process::memory() const {
  std::ifstream status{fmt::format("/proc/{}/status", pid_)};
  memory_use use;
  std::string word;
  while (status >> word) {
    std::uint64_t kibibytes = 0;
    if (word == "RssAnon:" && status >> kibibytes) use.anonymous_bytes = kibibytes * 1024;
    if (word == "RssFile:" && status >> kibibytes) use.mapped_bytes = kibibytes * 1024;
  }
  return use;
}

std::ptrdiff_t process::thread_count() const {
  return std::distance(std::filesystem::directory_iterator{fmt::format("/proc/{}/task", pid_)}, {});
}

std::chrono::nanoseconds process::processor_time() const {
  // This clock also counts threads that have ended.
  clockid_t id{};
  timespec spent{};
  if (::clock_getcpuclockid(pid_, &id) != 0 || ::clock_gettime(id, &spent) != 0) return {};
  return std::chrono::seconds{spent.tv_sec} + std::chrono::nanoseconds{spent.tv_nsec};
}

}  // namespace muster::bench
