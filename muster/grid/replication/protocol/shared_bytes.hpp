#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "muster/base/bytes.hpp"

namespace muster::grid::replication {

/// Immutable bytes with shared ownership. The log, the store and the messages to all slaves point to the same bytes of
/// a change, instead of copying them.
class shared_bytes {
 public:
  shared_bytes() noexcept = default;
  explicit shared_bytes(bytes content) : content_{std::make_shared<const bytes>(std::move(content))} {}
  explicit shared_bytes(byte_view content) {
    if (!content.empty()) content_ = std::make_shared<const bytes>(content.begin(), content.end());
  }

  [[nodiscard]] byte_view view() const noexcept { return content_ ? byte_view{*content_} : byte_view{}; }
  [[nodiscard]] std::size_t size_bytes() const noexcept { return content_ ? content_->size() : 0; }

  friend bool operator==(const shared_bytes& left, const shared_bytes& right) noexcept {
    const byte_view a = left.view();
    const byte_view b = right.view();
    return left.content_ == right.content_ || (a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin()));
  }

 private:
  std::shared_ptr<const bytes> content_;
};

}  // namespace muster::grid::replication
