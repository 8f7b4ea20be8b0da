#include "muster/os/line_reader.hpp"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <string_view>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {

result<std::unique_ptr<line_reader>> line_reader::start(options settings) {
  file_descriptor stop_fd{::eventfd(0, EFD_CLOEXEC)};
  if (!stop_fd) {
    return fail(errc::io_error, "cannot start reading the input: creating an eventfd failed: {}",
                system_message(errno));
  }
  return std::unique_ptr<line_reader>{new line_reader{std::move(settings), std::move(stop_fd)}};
}

line_reader::line_reader(options settings, file_descriptor stop_fd)
    : options_{std::move(settings)}, stop_fd_{std::move(stop_fd)} {
  thread_ = start_thread("input", [this] { run(); });
}

line_reader::~line_reader() {
  {
    const mutex_guard lock{flow_->mutex};
    flow_->is_stopping = true;
    flow_->changed.notify_all();
  }
  const std::uint64_t increment = 1;
  MUSTER_INVARIANT(::write(stop_fd_.get(), &increment, sizeof increment) == static_cast<ssize_t>(sizeof increment),
                   "the first write to an eventfd succeeds");
  thread_.join();
}

bool line_reader::deliver(std::string text, bool is_too_long) {
  {
    mutex_lock lock{flow_->mutex};
    while (!flow_->is_stopping && flow_->lines_held >= options_.lines_max) flow_->changed.wait(lock);
    if (flow_->is_stopping) return false;
    ++flow_->lines_held;
  }
  // The permit's deleter frees nothing. It only decrements `lines_held` when the last copy of the permit is gone.
  std::shared_ptr<const void> permit{flow_.get(), [flow = flow_](const void*) {
                                       const mutex_guard lock{flow->mutex};
                                       --flow->lines_held;
                                       flow->changed.notify_all();
                                     }};
  options_.on_line({++line_number_, std::move(text), is_too_long, std::move(permit)});
  return true;
}

void line_reader::run() {
  std::array<pollfd, 2> poll_fds{pollfd{options_.fd, POLLIN, 0}, pollfd{stop_fd_.get(), POLLIN, 0}};
  std::array<char, 16384> buffer{};
  std::string partial_line;
  bool is_too_long = false;
  while (true) {
    if (::poll(poll_fds.data(), poll_fds.size(), -1) < 0) {
      if (errno == EINTR) continue;
      break;
    }
    if ((poll_fds[1].revents & POLLIN) != 0) return;
    const ssize_t bytes_read = ::read(options_.fd, buffer.data(), buffer.size());
    if (bytes_read < 0 && (errno == EINTR || errno == EAGAIN)) continue;
    if (bytes_read <= 0) break;
    std::string_view rest{buffer.data(), static_cast<std::size_t>(bytes_read)};
    while (!rest.empty()) {
      const std::size_t end = rest.find('\n');
      const std::string_view part = rest.substr(0, end);
      is_too_long = is_too_long || partial_line.size() + part.size() > options_.line_bytes_max;
      if (is_too_long) {
        partial_line.clear();
      } else {
        partial_line += part;
      }
      if (end == std::string_view::npos) break;
      rest.remove_prefix(end + 1);
      if (!deliver(std::exchange(partial_line, {}), std::exchange(is_too_long, false))) return;
    }
  }
  if ((!partial_line.empty() || is_too_long) && !deliver(std::move(partial_line), is_too_long)) return;
  options_.on_end();
}

}  // namespace muster::os
