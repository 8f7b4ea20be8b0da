#include "muster/os/socket_poller.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <span>
#include <utility>

namespace muster::os {
namespace {

class socket_turn final : public runnable {
 public:
  explicit socket_turn(task callback) : runnable{turn_kind::system}, callback_{std::move(callback)} {}
  void run() noexcept override {
    const std::unique_ptr<socket_turn> self{this};
    callback_();
  }

 private:
  task callback_;
};

}  // namespace

socket_poller::socket_poller()
    : epoll_{::epoll_create1(EPOLL_CLOEXEC)}, interrupter_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {}

result<std::shared_ptr<socket_poller>> socket_poller::make() {
  std::shared_ptr<socket_poller> out{new socket_poller};
  // Watch the eventfd edge-triggered, so that each write causes one event although its counter is never reset by a
  // read.
  epoll_event interest{.events = EPOLLIN | EPOLLET, .data = {.fd = out->interrupter_.get()}};
  if (!out->epoll_ || !out->interrupter_ ||
      ::epoll_ctl(out->epoll_.get(), EPOLL_CTL_ADD, out->interrupter_.get(), &interest) != 0) {
    return fail(errc::limit_exceeded, "the actor pool cannot wait for sockets: {}", system_message(errno));
  }
  return out;
}

bool socket_poller::when_readable(int socket, task callback, bool is_drained) {
  std::unique_ptr<runnable> turn = std::make_unique<socket_turn>(std::move(callback));
  mutex_lock lock{mutex_};
  const auto [entry, is_new] = watches_.try_emplace(socket);
  entry->second.callback.swap(turn);
  if (std::exchange(entry->second.is_armed, is_drained) && is_drained) return true;
  // `epoll_ctl` also reports the input that is already there. Call it under the lock, so that the socket's mode always
  // matches `is_armed`. A socket with a backlog is watched one-shot, so that further input wakes no other thread.
  epoll_event interest{.events = EPOLLIN | EPOLLRDHUP | (is_drained ? EPOLLET : EPOLLONESHOT), .data = {.fd = socket}};
  if (::epoll_ctl(epoll_.get(), is_new ? EPOLL_CTL_ADD : EPOLL_CTL_MOD, socket, &interest) == 0) return true;
  lock.unlock();
  forget(socket);
  return false;
}

void socket_poller::forget(int socket) {
  mutex_lock lock{mutex_};
  const auto entry = watches_.extract(socket);
  lock.unlock();  // unlock first, because the callback's destructor may call this poller
  if (entry) ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, socket, nullptr);
}

socket_poller::events socket_poller::wait(std::optional<duration> timeout) {
  constexpr int events_max = 16;
  std::array<epoll_event, events_max> ready{};
  const auto timeout_ms = timeout ? std::chrono::ceil<std::chrono::milliseconds>(*timeout).count() : -1;
  const int count = ::epoll_wait(epoll_.get(), ready.data(), events_max, static_cast<int>(timeout_ms));
  events out{.has_event = count > 0};
  if (!out.has_event) return out;
  const mutex_guard lock{mutex_};
  for (const epoll_event& event : std::span{ready}.first(static_cast<std::size_t>(count))) {
    const int source = event.data.fd;
    if (source == interrupter_.get()) {
      out.was_interrupted = true;
    } else if (const auto found = watches_.find(source); found != watches_.end()) {
      auto& [callback, is_armed] = found->second;
      // This event is not repeated. The next callback still needs it if no callback waits now, or if the peer has
      // closed the connection, because reading the last input does not reveal that.
      if (!callback || event.events != EPOLLIN) is_armed = false;
      if (callback) out.turns.push_back(*callback.release());
    }
  }
  return out;
}

void socket_poller::interrupt() const noexcept { ::eventfd_write(interrupter_.get(), 1); }

}  // namespace muster::os
