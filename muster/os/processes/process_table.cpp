#include "muster/os/processes/process_table.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <cerrno>
#include <csignal>

#include "muster/base/invariant.hpp"

namespace muster::os {

result<void> process_table::start(end_handler ended) {
  poller_ = file_descriptor{::epoll_create1(EPOLL_CLOEXEC)};
  stop_event_ = file_descriptor{::eventfd(0, EFD_CLOEXEC)};
  if (!poller_ || !stop_event_ || !watch(stop_event_.get(), nullptr)) {
    return fail(errc::unavailable, "cannot watch processes: {}", system_message(errno));
  }
  if (thread_.start([this, handler = std::move(ended)] { report_ends(handler); })) return {};
  return fail(errc::limit_exceeded, "cannot start a thread to watch processes");
}

void process_table::stop() {
  if (stop_event_) ::eventfd_write(stop_event_.get(), 1);
  thread_.join();
}

bool process_table::watch(int fd, entry_map::value_type* subject) const {
  epoll_event wanted{.events = EPOLLIN | EPOLLONESHOT, .data = {.ptr = subject}};
  return ::epoll_ctl(poller_.get(), EPOLL_CTL_ADD, fd, &wanted) == 0;
}

void process_table::report_ends(const end_handler& ended) const {
  while (true) {
    epoll_event ready{};
    if (::epoll_wait(poller_.get(), &ready, 1, -1) < 0) {
      MUSTER_INVARIANT(errno == EINTR, "epoll_wait fails only when it is interrupted");
      continue;
    }
    if (ready.data.ptr == nullptr) return;
    std::unique_lock lock{mutex_};
    // Copy the name, because `reap` may remove the entry while `ended` runs.
    const std::string server = static_cast<entry_map::value_type*>(ready.data.ptr)->first;
    lock.unlock();
    ended(server);
  }
}

result<void> process_table::add(const std::string& server, process running, std::string failure_hint) {
  return insert(server, {std::move(running), std::move(failure_hint)});
}

result<void> process_table::insert(const std::string& server, entry watched) {
  const std::lock_guard lock{mutex_};
  const auto [added, is_new] = entries_.emplace(server, std::move(watched));
  MUSTER_INVARIANT(is_new, "a server has one process at a time");
  if (watch(added->second.running.fd(), &*added)) return {};
  const std::string reason = system_message(errno);
  entries_.erase(added);
  return fail(errc::unavailable, "cannot watch the process of the server '{}': {}", server, reason);
}

const process* process_table::find(const std::string& server) const {
  const std::lock_guard lock{mutex_};
  const auto found = entries_.find(server);
  return found == entries_.end() ? nullptr : &found->second.running;
}

std::size_t process_table::size() const {
  const std::lock_guard lock{mutex_};
  return entries_.size();
}

result<void> process_table::signal(const std::string& server, int number) {
  const std::lock_guard lock{mutex_};
  const auto found = entries_.find(server);
  if (found == entries_.end()) return {};
  if (number == SIGTERM) found->second.has_had_sigterm = true;
  return found->second.running.signal(number);
}

std::optional<process_exit> process_table::reap(const std::string& server) {
  std::unique_lock lock{mutex_};
  const auto removed = entries_.extract(server);
  lock.unlock();
  MUSTER_INVARIANT(!removed.empty(), "a process is reaped once");
  const entry& gone = removed.mapped();
  process_exit end = gone.running.reap();
  if (end.has_failed) end.cause += gone.failure_hint;
  if (gone.first_end) end = *gone.first_end;
  auto next = gone.has_had_sigterm ? gone.running.terminate_next_in_group() : std::nullopt;
  if (next && insert(server, {*std::move(next), "", /*has_had_sigterm=*/true, end})) return std::nullopt;
  return end;
}

}  // namespace muster::os
