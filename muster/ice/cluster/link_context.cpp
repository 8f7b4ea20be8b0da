#include "muster/ice/cluster/link_context.hpp"

#include <algorithm>

namespace muster::ice {

void receiver_gate::open(std::shared_ptr<cluster::transport_receiver> receiver) {
  const std::lock_guard lock{mutex_};
  receiver_ = std::move(receiver);
}

void receiver_gate::close() {
  std::shared_ptr<cluster::transport_receiver> released;
  std::unique_lock lock{mutex_};
  released.swap(receiver_);
  calls_done_.wait(lock, [&] { return running_calls_ == 0; });
}

template <typename Function>
void receiver_gate::with_receiver(Function&& function) const {
  cluster::transport_receiver* receiver = nullptr;
  {
    const std::lock_guard lock{mutex_};
    if (!receiver_) return;
    receiver = receiver_.get();
    ++running_calls_;
  }
  struct call_guard {
    const receiver_gate& gate;
    ~call_guard() {
      // Notify under the lock, because the thread that waits in `close` may destroy the gate as soon as it wakes.
      const std::lock_guard lock{gate.mutex_};
      if (--gate.running_calls_ == 0) gate.calls_done_.notify_all();
    }
  };
  const call_guard guard{*this};
  function(*receiver);
}

void receiver_gate::handle_frame(bytes content, std::string_view authenticated_name) const {
  with_receiver(
      [&](cluster::transport_receiver& receiver) { receiver.handle_frame(std::move(content), authenticated_name); });
}

void receiver_gate::handle_connection_lost(std::string_view address) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_connection_lost(address); });
}

void receiver_gate::handle_connection_refused(std::string_view address) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_connection_refused(address); });
}

void receiver_gate::handle_frame_lost(std::string_view address, const cluster::shared_frame& frame) const {
  with_receiver([&](cluster::transport_receiver& receiver) { receiver.handle_frame_lost(address, frame); });
}

std::string link_context::expected_name_at(const std::string& address) const {
  const std::lock_guard lock{mutex_};
  const auto found = expected_names_.find(address);
  return found == expected_names_.end() ? std::string{} : found->second;
}

void link_context::expect(const std::string& address, std::string_view name) {
  constexpr std::size_t departed_max = 1024;
  const std::lock_guard lock{mutex_};
  if (!name.empty()) {
    expected_names_[address] = name;
    departed_.erase(address);
  } else if (expected_names_.erase(address) != 0 && departed_.size() < departed_max) {
    departed_.insert(address);
  }
}

bool link_context::has_departed(const std::string& address) const {
  const std::lock_guard lock{mutex_};
  return departed_.contains(address);
}

void link_context::log_failure(std::string_view event_name, const std::string& address, std::string_view reason) {
  if (is_stopped) return;
  constexpr std::size_t logged_failures_max = 1024;
  {
    const std::lock_guard lock{mutex_};
    if (logged_failures_.size() >= logged_failures_max || !logged_failures_.insert(address).second) return;
  }
  std::string line{reason};
  std::ranges::replace(line, '\n', ' ');
  log.write(event{severity::warning, event_name}.with("address", address).with("why", line));
}

void link_context::clear_failure(const std::string& address) {
  const std::lock_guard lock{mutex_};
  logged_failures_.erase(address);
}

void link_context::add_connection() {
  const std::lock_guard lock{mutex_};
  ++connection_count_;
}

void link_context::remove_connection() {
  {
    const std::lock_guard lock{mutex_};
    --connection_count_;
  }
  idle_.notify_all();
}

bool link_context::wait_until_idle(std::chrono::milliseconds timeout) {
  std::unique_lock lock{mutex_};
  return idle_.wait_for(lock, timeout, [&] { return connection_count_ == 0; });
}

}  // namespace muster::ice
