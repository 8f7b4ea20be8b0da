#include "bench/receptionist/peer_process.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "muster/base/trim.hpp"

namespace muster::bench {

namespace {

using namespace std::chrono_literals;

constexpr auto reply_timeout = 60s;

[[noreturn]] void throw_errno(const char* text) { throw std::system_error{errno, std::generic_category(), text}; }

}  // namespace

peer_process::pipes::pipes() {
  if (::pipe2(to_child, O_CLOEXEC) != 0 || ::pipe2(from_child, O_CLOEXEC) != 0) throw_errno("pipe");
}

peer_process::peer_process(std::string name, const std::vector<std::string>& command, const std::filesystem::path& log)
    : name_{std::move(name)}, process_{command, log, {.in = pipes_.to_child[0], .out = pipes_.from_child[1]}} {
  ::close(pipes_.to_child[0]);
  ::close(pipes_.from_child[1]);
}

peer_process::~peer_process() {
  ::close(pipes_.to_child[1]);
  ::close(pipes_.from_child[0]);
}

void peer_process::send_line(std::string_view line) {
  last_command_ = line;
  const std::string text = last_command_ + '\n';
  for (std::size_t offset = 0; offset < text.size();) {
    const auto written = ::write(pipes_.to_child[1], text.data() + offset, text.size() - offset);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) throw_error("accepts no more commands");
    offset += static_cast<std::size_t>(written);
  }
}

std::vector<std::int64_t> peer_process::read_answer() {
  const auto line = read_line();
  std::string_view rest{line};
  if (!rest.starts_with("ok")) throw_error(fmt::format("answers: {}", line));
  rest.remove_prefix(2);
  std::vector<std::int64_t> numbers;
  while (!rest.empty()) {
    rest = trim_front(rest, " ");
    if (rest.empty()) break;
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
    if (error != std::errc{}) throw_error(fmt::format("answers with an invalid number: {}", line));
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    numbers.push_back(number);
  }
  return numbers;
}

std::string peer_process::ask_text(std::string_view line) {
  send_line(line);
  auto answer = read_line();
  if (!answer.starts_with("ok ")) throw_error(fmt::format("answers: {}", answer));
  return answer.substr(3);
}

std::string peer_process::read_line() {
  const auto deadline = clock::now() + reply_timeout;
  for (;;) {
    if (const auto end = unread_.find('\n'); end != std::string::npos) {
      auto line = unread_.substr(0, end);
      unread_.erase(0, end + 1);
      return line;
    }
    const auto time_left = std::chrono::duration_cast<std::chrono::milliseconds>(deadline - clock::now());
    pollfd poll_entry{.fd = pipes_.from_child[0], .events = POLLIN, .revents = 0};
    const int ready = ::poll(&poll_entry, 1, static_cast<int>(std::max(time_left, 0ms).count()));
    if (ready < 0 && errno != EINTR) throw_errno("poll");
    if (ready == 0) throw_error("does not answer");
    if (ready < 0) continue;
    char buffer[4096];
    const auto bytes_read = ::read(pipes_.from_child[0], buffer, sizeof buffer);
    if (bytes_read < 0 && errno == EINTR) continue;
    if (bytes_read <= 0) throw_error("has ended");
    unread_.append(buffer, static_cast<std::size_t>(bytes_read));
  }
}

void peer_process::throw_error(std::string_view text) {
  throw std::runtime_error{fmt::format("{}, asked to \"{}\", {}\n{}", name_, last_command_, text, process_.log_tail())};
}

}  // namespace muster::bench
