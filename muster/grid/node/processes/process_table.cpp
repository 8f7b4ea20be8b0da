#include "muster/grid/node/processes/process_table.hpp"

#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <cerrno>
#include <csignal>

#include "muster/base/invariant.hpp"

namespace muster::grid::node::processes {

result<void> process_table::start(end_handler on_end) {
  const auto child_ends = child_reaper::start();
  if (!child_ends) return fail(child_ends.error());
  poller_ = os::file_descriptor{::epoll_create1(EPOLL_CLOEXEC)};
  stop_event_ = os::file_descriptor{::eventfd(0, EFD_CLOEXEC)};
  if (!poller_ || !stop_event_ || !poll_for(stop_event_.get(), stop_key, EPOLLIN) ||
      !poll_for(*child_ends, child_key, EPOLLIN)) {
    return fail(errc::unavailable, "cannot watch processes: {}", os::system_message(errno));
  }
  return thread_.start([this, handler = std::move(on_end)] { report_ends(handler); });
}

void process_table::stop() {
  if (stop_event_) ::eventfd_write(stop_event_.get(), 1);
  thread_.join();
}

bool process_table::poll_for(int fd, std::uint64_t key, std::uint32_t events) const {
  epoll_event interest{.events = events, .data = {.u64 = key}};
  return ::epoll_ctl(poller_.get(), EPOLL_CTL_ADD, fd, &interest) == 0 ||
         (errno == EEXIST && ::epoll_ctl(poller_.get(), EPOLL_CTL_MOD, fd, &interest) == 0);
}

void process_table::report_ends(const end_handler& on_end) {
  constexpr int reap_retry_ms = 50;
  sigset_t child_signal;
  sigemptyset(&child_signal);
  sigaddset(&child_signal, SIGCHLD);
  pthread_sigmask(SIG_UNBLOCK, &child_signal, nullptr);
  for (bool has_reaped_all = true;;) {
    epoll_event ready{.events = 0, .data = {.u64 = child_key}};
    if (::epoll_wait(poller_.get(), &ready, 1, has_reaped_all ? -1 : reap_retry_ms) < 0) {
      MUSTER_INVARIANT(errno == EINTR, "epoll_wait fails only when it is interrupted");
      continue;
    }
    const std::uint64_t key = ready.data.u64;
    if (key == stop_key) return;
    if (key == child_key) {
      has_reaped_all = reaper_.reap_ended();
      continue;
    }
    mutex_lock lock{mutex_};
    const auto found = servers_by_key_.find(key);
    if (found == servers_by_key_.end()) continue;
    const std::string server = found->second;
    lock.unlock();
    on_end(server, std::chrono::steady_clock::now());
  }
}

result<void> process_table::add(const std::string& server, process_family family) {
  {
    const mutex_guard lock{mutex_};
    const bool is_new = entries_.emplace(server, entry{std::move(family)}).second;
    MUSTER_INVARIANT(is_new, "a server runs once at a time");
  }
  auto watching = watch(server);
  if (!watching) remove(server);
  return watching;
}

result<void> process_table::watch(const std::string& server) {
  const mutex_guard lock{mutex_};
  auto& [family, key] = entries_.at(server);
  // Use a new key, so that pending events for the previously watched process are ignored.
  servers_by_key_.erase(std::exchange(key, ++last_key_));
  servers_by_key_.emplace(key, server);
  if (poll_for(family.watched().fd(), key, EPOLLIN | EPOLLONESHOT)) return {};
  return fail(errc::unavailable, "cannot watch the process of the server '{}': {}", server, os::system_message(errno));
}

process_family* process_table::find(const std::string& server) {
  const mutex_guard lock{mutex_};
  const auto found = entries_.find(server);
  return found == entries_.end() ? nullptr : &found->second.family;
}

void process_table::remove(const std::string& server) {
  const mutex_guard lock{mutex_};
  servers_by_key_.erase(entries_.extract(server).mapped().key);
}

std::size_t process_table::size() const {
  const mutex_guard lock{mutex_};
  return entries_.size();
}

std::shared_ptr<const std::vector<listed_process>> process_table::processes_after(time_point time) {
  const mutex_guard lock{list_mutex_};
  if (!list_ || list_time_ <= time) {
    list_time_ = std::chrono::steady_clock::now();
    list_ = std::make_shared<const std::vector<listed_process>>(list_processes());
  }
  return list_;
}

}  // namespace muster::grid::node::processes
