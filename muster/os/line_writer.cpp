#include "muster/os/line_writer.hpp"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <string_view>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::os {

result<std::unique_ptr<line_writer>> line_writer::start(options settings) {
  file_descriptor stop_fd{::eventfd(0, EFD_CLOEXEC)};
  if (!stop_fd) {
    return fail(errc::io_error, "cannot start writing the output: creating an eventfd failed: {}",
                system_message(errno));
  }
  return std::unique_ptr<line_writer>{new line_writer{std::move(settings), std::move(stop_fd)}};
}

line_writer::line_writer(options settings, file_descriptor stop_fd)
    : options_{std::move(settings)}, stop_fd_{std::move(stop_fd)} {
  thread_ = start_thread("output", [this] { run(); });
}

line_writer::~line_writer() {
  {
    const mutex_guard lock{mutex_};
    is_stopping_ = true;
    changed_.notify_all();
  }
  const std::uint64_t increment = 1;
  MUSTER_INVARIANT(::write(stop_fd_.get(), &increment, sizeof increment) == static_cast<ssize_t>(sizeof increment),
                   "the first write to an eventfd succeeds");
  thread_.join();
}

bool line_writer::write(std::string line) {
  line.push_back('\n');
  const mutex_guard lock{mutex_};
  if (is_broken_ || queued_.size() + writing_bytes_ + line.size() > options_.bytes_max) return false;
  queued_ += line;
  changed_.notify_all();
  return true;
}

bool line_writer::is_empty() const {
  const mutex_guard lock{mutex_};
  return queued_.empty() && writing_bytes_ == 0;
}

bool line_writer::drain(duration timeout) {
  mutex_lock lock{mutex_};
  return changed_.wait_until(lock, to_steady(now() + timeout), [&] MUSTER_REQUIRES(mutex_) {
    return is_broken_ || (queued_.empty() && writing_bytes_ == 0);
  }) && !is_broken_;
}

void line_writer::run() {
  std::string batch;
  while (true) {
    {
      mutex_lock lock{mutex_};
      writing_bytes_ = 0;
      changed_.notify_all();
      while (!is_stopping_ && queued_.empty()) changed_.wait(lock);
      if (is_stopping_) return;
      batch.clear();
      std::swap(batch, queued_);
      writing_bytes_ = batch.size();
    }
    if (write_all(batch)) continue;
    const int errno_value = errno;
    {
      const mutex_guard lock{mutex_};
      is_broken_ = true;
      queued_.clear();
      writing_bytes_ = 0;
      changed_.notify_all();
      if (is_stopping_) return;
    }
    if (options_.on_broken) options_.on_broken(errno_value);
    return;
  }
}

bool line_writer::write_all(const std::string& text) {
  std::string_view rest{text};
  std::array<pollfd, 2> poll_fds{pollfd{options_.fd, POLLOUT, 0}, pollfd{stop_fd_.get(), POLLIN, 0}};
  while (!rest.empty()) {
    if (::poll(poll_fds.data(), poll_fds.size(), -1) < 0) {
      if (errno == EINTR) continue;
      return false;
    }
    if ((poll_fds[1].revents & POLLIN) != 0) return false;
    if ((poll_fds[0].revents & POLLNVAL) != 0) {
      errno = EBADF;
      return false;
    }
    // Write at most PIPE_BUF bytes: after POLLOUT, a pipe accepts that many without blocking.
    const ssize_t written = ::write(options_.fd, rest.data(), std::min<std::size_t>(rest.size(), PIPE_BUF));
    if (written >= 0) {
      rest.remove_prefix(static_cast<std::size_t>(written));
    } else if (errno != EINTR && errno != EAGAIN) {
      return false;
    }
  }
  return true;
}

}  // namespace muster::os
