#include "muster/grid/daemon/port_budget.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/core.h>

#include "muster/os/clock.hpp"

namespace muster::grid::daemon {

void full_port_log::write(std::string_view reason) {
  if (log_ == nullptr || os::now() < next_line_at_) return;
  next_line_at_ = os::now() + std::chrono::seconds{10};
  log_->write(event{severity::warning, "port_full"}.with("port", port_).with("message", reason));
}

void full_port_log::write_connections(std::size_t connections_max) {
  write(fmt::format(
      "the port has reached its limit of {} connections, and closes new ones; look for a client that opens too many",
      connections_max));
}

port_budget::share::share(std::shared_ptr<port_budget> budget, std::function<void()> evict)
    : budget_{std::move(budget)}, evict_{std::move(evict)} {
  budget_->shares_.insert(this);
}

port_budget::share::~share() {
  set(0);
  budget_->shares_.erase(this);
}

void port_budget::share::set(std::size_t bytes) noexcept {
  budget_->bytes_ = budget_->bytes_ - std::exchange(bytes_, bytes) + bytes;
}

void port_budget::share::hold(std::size_t bytes) {
  const bool grows = bytes > bytes_;
  set(bytes);
  while (grows && budget_->bytes_ > budget_->bytes_max_) {
    auto& largest = **std::ranges::max_element(budget_->shares_, {}, &share::bytes_);
    budget_->log_.write(
        fmt::format("the port's unfinished requests exceed {} MiB, so the largest ones are dropped; look for clients "
                    "that stall while sending",
                    budget_->bytes_max_ >> 20U));
    largest.set(0);
    largest.evict_();
  }
}

}  // namespace muster::grid::daemon
