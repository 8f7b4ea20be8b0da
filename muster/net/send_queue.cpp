#include "muster/net/send_queue.hpp"

#include <algorithm>
#include <utility>

namespace muster::net {

bool send_queue::push(const cluster::shared_frame& frame, std::size_t bytes_max) {
  const std::size_t cost_bytes = frame->size() + cluster::transport_overhead_bytes_max;
  if (in_flight_bytes_ + cost_bytes > bytes_max) return false;
  requests_.push_back({head_of_request(frame->size()), frame});
  in_flight_bytes_ += cost_bytes;
  return true;
}

byte_parts send_queue::next_bytes() const {
  byte_parts out;
  auto add_unwritten = [&out, skipped_bytes = written_bytes_](byte_view part) mutable {
    if (skipped_bytes < part.size()) out.push_back(part.subspan(skipped_bytes));
    skipped_bytes -= std::min(skipped_bytes, part.size());
  };
  for (const auto& [head, frame] : requests_) {
    add_unwritten({head.data(), head.size()});
    add_unwritten(*frame);
    if (out.size() + 2 > byte_parts::static_capacity) return out;
  }
  if (owes_close_) add_unwritten(close_message());
  return out;
}

void send_queue::handle_written(std::size_t byte_count) {
  written_bytes_ += byte_count;
  while (!requests_.empty() && request_bytes(requests_.front().frame->size()) <= written_bytes_) {
    written_bytes_ -= request_bytes(requests_.front().frame->size());
    in_flight_bytes_ -= requests_.front().frame->size() + cluster::transport_overhead_bytes_max;
    requests_.pop_front();
  }
}

std::size_t send_queue::clear() {
  in_flight_bytes_ = written_bytes_ = 0;
  return std::exchange(requests_, {}).size();
}

}  // namespace muster::net
