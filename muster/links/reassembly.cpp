#include "muster/links/reassembly.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/capacity.hpp"
#include "muster/links/batch.hpp"

namespace muster::links {

void reassembly::add(byte_view piece) {
  if (arrived_bytes_ == 0) announced_bytes_ = std::min(batch_reader::announced_bytes(piece), batch_bytes_max_);
  arrived_bytes_ += piece.size();
  if (arrived_bytes_ > batch_bytes_max_) return clear_and_free(buffer_);
  const std::size_t trusted_bytes = std::min(announced_bytes_, 2 * std::max(arrived_bytes_, largest_batch_bytes_));
  if (buffer_.empty() && source_ != nullptr) buffer_ = source_(trusted_bytes);
  if (arrived_bytes_ > buffer_.capacity()) buffer_.reserve(trusted_bytes);
  buffer_.insert(buffer_.end(), piece.begin(), piece.end());
}

std::optional<bytes> reassembly::take() {
  if (std::exchange(arrived_bytes_, 0) > batch_bytes_max_) return std::nullopt;
  largest_batch_bytes_ = std::max(largest_batch_bytes_, buffer_.size());
  return std::exchange(buffer_, {});
}

}  // namespace muster::links
