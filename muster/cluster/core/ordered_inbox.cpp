#include "muster/cluster/core/ordered_inbox.hpp"

#include <utility>

namespace muster::cluster {

void ordered_inbox::push(std::uint64_t sequence, actor_message message, std::size_t frame_bytes, instant now,
                         std::vector<actor_message>& out) {
  if (sequence < next_sequence_ || waiting_.contains(sequence)) {
    ++counters_.duplicates;
    return;
  }
  if (sequence == next_sequence_) {
    ++next_sequence_;
    out.push_back(std::move(message));
    release_in_order(out);
    return;
  }
  waiting_.emplace(sequence, waiting_message{std::move(message), frame_bytes, now});
  waiting_bytes_ += frame_bytes;
  while (waiting_.size() > options_.gap_frames_max || waiting_bytes_ > options_.gap_bytes_max) {
    skip_gap(out);
  }
}

void ordered_inbox::handle_tick(instant now, std::vector<actor_message>& out) {
  // Loop, because several gaps may be overdue at once: each gap's timeout starts when the message right behind it
  // arrives.
  while (next_deadline() <= now) {
    skip_gap(out);
  }
}

void ordered_inbox::flush(std::vector<actor_message>& out) {
  while (!waiting_.empty()) {
    skip_gap(out);
  }
}

void ordered_inbox::reset() {
  next_sequence_ = 1;
  waiting_.clear();
  waiting_bytes_ = 0;
  counters_ = {};
}

void ordered_inbox::release_in_order(std::vector<actor_message>& out) {
  while (!waiting_.empty() && waiting_.begin()->first == next_sequence_) {
    auto next = waiting_.extract(waiting_.begin());
    waiting_bytes_ -= next.mapped().bytes;
    out.push_back(std::move(next.mapped().message));
    ++next_sequence_;
  }
}

void ordered_inbox::skip_gap(std::vector<actor_message>& out) {
  counters_.skipped += waiting_.begin()->first - next_sequence_;
  next_sequence_ = waiting_.begin()->first;
  release_in_order(out);
}

}  // namespace muster::cluster
