#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "muster/cluster/options.hpp"
#include "muster/links/credit_window.hpp"

namespace muster::cluster::guests {

/// Limits the memory that one guest's unhandled messages use on a member. While the quota is exhausted, the link
/// accepts no messages from that guest. Thread-safe.
class quota {
 public:
  using counter = std::atomic<std::size_t>;

  /// `total_bytes` is the counter for the backlog of all guests of this member together.
  quota(const options& settings, std::shared_ptr<counter> total_bytes) noexcept
      : bytes_max_{settings.guest_backlog_bytes_max},
        total_bytes_max_{settings.guest_backlog_total_bytes_max},
        total_bytes_{std::move(total_bytes)} {}

  void charge(std::size_t content_bytes) noexcept {
    bytes_ += content_bytes + links::credit_window::overhead_bytes;
    *total_bytes_ += content_bytes + links::credit_window::overhead_bytes;
  }
  void release(std::size_t content_bytes) noexcept {
    bytes_ -= content_bytes + links::credit_window::overhead_bytes;
    *total_bytes_ -= content_bytes + links::credit_window::overhead_bytes;
  }

  [[nodiscard]] bool is_exhausted() const noexcept {
    const std::size_t own_bytes = bytes_;
    // Half of the total is reserved for guests with a small backlog, so that a flood from other guests cannot starve
    // them.
    const bool is_small = own_bytes < total_bytes_max_ / 128;
    const std::size_t total_limit = is_small ? total_bytes_max_ : total_bytes_max_ / 2;
    return own_bytes >= bytes_max_ || *total_bytes_ >= total_limit;
  }

 private:
  const std::size_t bytes_max_;
  const std::size_t total_bytes_max_;
  const std::shared_ptr<counter> total_bytes_;
  counter bytes_{0};
};

}  // namespace muster::cluster::guests
