#include "muster/net/send_queue.hpp"

#include <utility>

#include "muster/net/framing.hpp"

namespace muster::net {
namespace {

/// No more frames are added to a batch once it has reached this size.
constexpr std::size_t full_batch_bytes = std::size_t{32} * 1024;

}  // namespace

bool send_queue::push(const cluster::shared_frame& frame, std::size_t bytes_max) {
  const std::size_t cost_bytes = frame->size() + cluster::transport_overhead_bytes_max;
  if (in_flight_bytes_ + cost_bytes > bytes_max) return false;
  frames_.push_back(frame);
  in_flight_bytes_ += cost_bytes;
  return true;
}

byte_view send_queue::next_bytes() {
  if (written_bytes_ < batch_.size()) return byte_view{batch_}.subspan(written_bytes_);
  batch_.clear();
  front_offset_ = written_bytes_ = 0;
  for (const auto& frame : frames_) {
    append_request(batch_, *frame);
    if (batch_.size() >= full_batch_bytes) break;
  }
  if (frames_.empty()) {
    if (batch_.capacity() > 2 * full_batch_bytes) batch_.shrink_to_fit();
    if (std::exchange(owes_close_, false)) batch_.assign(close_message().begin(), close_message().end());
  }
  return batch_;
}

void send_queue::handle_written(std::size_t byte_count) {
  written_bytes_ += byte_count;
  std::size_t freed_bytes = 0;
  while (!frames_.empty() && front_offset_ + request_bytes(frames_.front()->size()) <= written_bytes_) {
    front_offset_ += request_bytes(frames_.front()->size());
    freed_bytes += frames_.front()->size() + cluster::transport_overhead_bytes_max;
    frames_.pop_front();
  }
  in_flight_bytes_ -= freed_bytes;
}

std::deque<cluster::shared_frame> send_queue::take_unsent() {
  batch_.clear();
  in_flight_bytes_ = 0;
  return std::exchange(frames_, {});
}

}  // namespace muster::net
