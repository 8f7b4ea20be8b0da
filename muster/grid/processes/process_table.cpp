#include "muster/grid/processes/process_table.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <cerrno>
#include <csignal>

#include "muster/base/invariant.hpp"

namespace muster::os {

result<void> process_table::start(end_handler on_end) {
  poller_ = file_descriptor{::epoll_create1(EPOLL_CLOEXEC)};
  stop_event_ = file_descriptor{::eventfd(0, EFD_CLOEXEC)};
  if (!poller_ || !stop_event_ || !watch(stop_event_.get(), /*table_entry=*/nullptr)) {
    return fail(errc::unavailable, "cannot watch processes: {}", system_message(errno));
  }
  if (thread_.start([this, handler = std::move(on_end)] { report_ends(handler); })) return {};
  return fail(errc::limit_exceeded, "cannot start a thread to watch processes");
}

void process_table::stop() {
  if (stop_event_) ::eventfd_write(stop_event_.get(), 1);
  thread_.join();
}

bool process_table::watch(int fd, entry_map::value_type* table_entry) const {
  epoll_event interest{.events = EPOLLIN | EPOLLONESHOT, .data = {.ptr = table_entry}};
  return ::epoll_ctl(poller_.get(), EPOLL_CTL_ADD, fd, &interest) == 0;
}

void process_table::report_ends(const end_handler& on_end) const {
  while (true) {
    epoll_event ready{};
    if (::epoll_wait(poller_.get(), &ready, 1, -1) < 0) {
      MUSTER_INVARIANT(errno == EINTR, "epoll_wait fails only when it is interrupted");
      continue;
    }
    if (ready.data.ptr == nullptr) return;  // `stop` has written to `stop_event_`.
    std::unique_lock lock{mutex_};
    // Copy the name, because `reap` may remove the entry while `on_end` runs.
    const std::string server = static_cast<entry_map::value_type*>(ready.data.ptr)->first;
    lock.unlock();
    on_end(server);
  }
}

result<void> process_table::add(const std::string& server, process running, std::string failure_hint) {
  return insert(server, {std::move(running), std::move(failure_hint)});
}

result<void> process_table::insert(const std::string& server, entry new_entry) {
  const std::lock_guard lock{mutex_};
  const auto [it, is_new] = entries_.emplace(server, std::move(new_entry));
  MUSTER_INVARIANT(is_new, "a server has one process at a time");
  if (watch(it->second.running.fd(), &*it)) return {};
  const std::string reason = system_message(errno);
  entries_.erase(it);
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
  if (number == SIGTERM) found->second.was_sent_sigterm = true;
  return found->second.running.signal(number);
}

std::optional<process_exit> process_table::reap(const std::string& server) {
  std::unique_lock lock{mutex_};
  const auto removed = entries_.extract(server);
  lock.unlock();
  MUSTER_INVARIANT(!removed.empty(), "a process is reaped once");
  const entry& reaped = removed.mapped();
  process_exit exit_status = reaped.running.reap();
  if (exit_status.has_failed) exit_status.cause += reaped.failure_hint;
  if (reaped.original_exit) exit_status = *reaped.original_exit;
  auto next = reaped.was_sent_sigterm ? reaped.running.terminate_next_in_group() : std::nullopt;
  if (next && insert(server, {*std::move(next), /*failure_hint=*/"", /*was_sent_sigterm=*/true, exit_status})) {
    return std::nullopt;
  }
  return exit_status;
}

}  // namespace muster::os
