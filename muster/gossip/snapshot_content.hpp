#pragma once

#include <cstddef>
#include <list>
#include <utility>
#include <vector>

#include "muster/gossip/identity.hpp"

namespace muster::gossip {

/// The registrations of a received snapshot. They stay in their chunks, because concatenating or freeing a million
/// registrations at once would block the node's actor, which also runs the failure detector.
class snapshot_content {
 public:
  snapshot_content() = default;
  explicit snapshot_content(std::vector<registration> whole) { append(std::move(whole)); }

  void append(std::vector<registration> part) {
    size_ += part.size();
    if (!part.empty()) parts_.push_back(std::move(part));
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  /// Removes and returns the first registration, which must exist.
  [[nodiscard]] registration take() {
    registration first = std::move(parts_.front()[next_++]);
    --size_;
    if (next_ == parts_.front().size()) {
      parts_.pop_front();
      next_ = 0;
    }
    return first;
  }

 private:
  std::list<std::vector<registration>> parts_;
  std::size_t next_{0};  ///< the index of the next registration in `parts_.front()`
  std::size_t size_{0};
};

}  // namespace muster::gossip
