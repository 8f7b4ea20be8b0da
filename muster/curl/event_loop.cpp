#include "muster/curl/event_loop.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <span>
#include <system_error>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/os/clock.hpp"

namespace muster::curl {
namespace {

int checked(int outcome) {
  if (outcome < 0) throw std::system_error{errno, std::generic_category(), "the loop for HTTP requests cannot start"};
  return outcome;
}

}  // namespace

struct event_loop::inbox {
  const os::file_descriptor wakeup{checked(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))};
  checked_mutex mutex;
  std::vector<job> jobs MUSTER_GUARDED_BY(mutex);

  std::vector<job> take() {
    const mutex_guard lock{mutex};
    return std::exchange(jobs, {});
  }
};

event_loop::event_loop() : epoll_{checked(::epoll_create1(EPOLL_CLOEXEC))}, inbox_{std::make_shared<inbox>()} {
  epoll_event event{.events = EPOLLIN, .data = {.fd = inbox_->wakeup.get()}};
  checked(::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, inbox_->wakeup.get(), &event));
  curl_multi_setopt(multi(), CURLMOPT_SOCKETFUNCTION, &event_loop::watch_socket);
  curl_multi_setopt(multi(), CURLMOPT_SOCKETDATA, this);
}

// Destroys the queued jobs now, because a function from `poster` may keep the job queue alive after the loop is gone.
event_loop::~event_loop() { inbox_->take(); }

std::function<void(event_loop::job)> event_loop::poster() const {
  return [inbox = inbox_](job action) {
    const mutex_guard lock{inbox->mutex};
    inbox->jobs.push_back(std::move(action));
    if (inbox->jobs.size() == 1) ::eventfd_write(inbox->wakeup.get(), 1);
  };
}

event_loop::timer event_loop::call_at(instant time, job action) {
  return timers_.emplace(timer{time, ++timer_count_}, std::move(action)).first->first;
}

void event_loop::cancel(const timer& started) { timers_.erase(started); }

void event_loop::run() {
  std::array<epoll_event, 256> events{};
  while (!is_stopped_) {
    const int count = std::max(0, ::epoll_wait(epoll_.get(), events.data(), std::ssize(events), wait_ms()));
    for (const auto& event : std::span{events}.first(static_cast<std::size_t>(count))) {
      event.data.fd == inbox_->wakeup.get() ? run_posted_jobs() : advance(event.data.fd);
    }
    advance(CURL_SOCKET_TIMEOUT);
    run_due_timers();
  }
}

int event_loop::watch_socket(CURL* /*easy*/, curl_socket_t socket, int interest, void* self, void* /*socket_data*/) {
  const int epoll = static_cast<event_loop*>(self)->epoll_.get();
  epoll_event event{.events = 0, .data = {.fd = socket}};
  if (interest == CURL_POLL_IN || interest == CURL_POLL_INOUT) event.events |= EPOLLIN;
  if (interest == CURL_POLL_OUT || interest == CURL_POLL_INOUT) event.events |= EPOLLOUT;
  if (event.events == 0) {
    ::epoll_ctl(epoll, EPOLL_CTL_DEL, socket, nullptr);
  } else if (::epoll_ctl(epoll, EPOLL_CTL_MOD, socket, &event) != 0) {
    ::epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event);
  }
  // Ignore errors: returning one would abort all transfers, whereas a transfer with an unwatched socket only times out.
  return 0;
}

int event_loop::wait_ms() const {
  constexpr long wait_ms_max = 3'600'000;
  long wait = -1;
  curl_multi_timeout(multi(), &wait);
  if (wait < 0 || wait > wait_ms_max) wait = wait_ms_max;
  if (timers_.empty()) return static_cast<int>(wait);
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(timers_.begin()->first.first - os::now());
  return static_cast<int>(std::clamp<long>(left.count(), 0, wait));
}

void event_loop::advance(curl_socket_t socket) {
  int count = 0;
  // Pass no event mask, so that libcurl tests the socket itself. A stale event for a closed socket is then harmless.
  curl_multi_socket_action(multi(), socket, 0, &count);
  while (const auto* message = curl_multi_info_read(multi(), &count)) {
    void* handler = nullptr;
    curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &handler);
    const auto on_end = *static_cast<const end_handler*>(handler);  // a copy, because the call may destroy it
    on_end(message->data.result);
  }
}

void event_loop::run_posted_jobs() {
  eventfd_t ignored = 0;
  ::eventfd_read(inbox_->wakeup.get(), &ignored);
  for (const auto& action : inbox_->take()) action();
}

void event_loop::run_due_timers() {
  for (const auto now = os::now(); !timers_.empty() && timers_.begin()->first.first <= now;) {
    timers_.extract(timers_.begin()).mapped()();
  }
}

}  // namespace muster::curl
