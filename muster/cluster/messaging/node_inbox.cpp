#include "muster/cluster/messaging/node_inbox.hpp"

#include <string>

#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {
namespace {

/// A gossip frame up to this size holds only a few changes, so the transport's thread may handle it directly.
constexpr std::size_t small_gossip_bytes = 1024;

// These are added to the size of each waiting input, so that empty inputs count towards the limit too.
constexpr std::size_t urgent_overhead_bytes = sizeof(node_input::urgent);
constexpr std::size_t mailbox_overhead_bytes = sizeof(node_input::frame_received);

}  // namespace

void node_inbox::open(actor_ref<node_message> actor) {
  actor_.with([&](auto& ref) { ref = std::move(actor); });
}

actor_ref<node_message> node_inbox::close() {
  return actor_.with([](auto& ref) { return std::exchange(ref, {}); });
}

bool node_inbox::has_room(std::size_t size_bytes) const noexcept {
  const std::size_t queued = mailbox_bytes();
  return queued == 0 || queued + size_bytes <= limits_.bytes_max / 8 * 7;
}

void node_inbox::add_frame(bytes frame, std::string_view authenticated_name) {
  const std::size_t size = frame.size();
  const bool is_urgent = has_layer(frame, channel::membership) && size <= limits_.urgent_frame_bytes_max;
  const bool is_accepted =
      is_urgent ? add_urgent(node_input::membership_received{std::move(frame), std::string{authenticated_name}}, size)
                : add_to_mailbox(std::move(frame), authenticated_name);
  if (!is_accepted) dropped_.fetch_add(1, std::memory_order_relaxed);
}

bool node_inbox::add_to_mailbox(bytes frame, std::string_view authenticated_name) const {
  const std::size_t size = frame.size() + mailbox_overhead_bytes;
  if (!has_room(size)) return false;
  counted_bytes queued_bytes = reserve(size);
  std::string name{authenticated_name};
  // The node must handle pending urgent inputs before this frame, because one of them may announce the frame's
  // sender as a new member. A `gossip_received` may be handled directly on this thread, ahead of those inputs. So
  // while urgent inputs are pending, send `frame_received`, which waits for a thread of the actor system's pool.
  if (frame.size() <= small_gossip_bytes && has_layer(frame, channel::gossip) && !has_urgent()) {
    (void)tell(node_input::gossip_received{std::move(frame), std::move(name), std::move(queued_bytes)});
  } else {
    (void)tell(node_input::frame_received{std::move(frame), std::move(name), std::move(queued_bytes)});
  }
  return true;
}

bool node_inbox::add_urgent(node_input::urgent&& input, std::size_t content_bytes) {
  const std::size_t size = content_bytes + urgent_overhead_bytes;
  const bool is_accepted = urgent_.with([&](urgent_queue& queue) {
    if (!queue.inputs.empty() && queue.bytes + size > limits_.bytes_max / 8) return false;
    queue.bytes += size;
    queue.inputs.push_back(std::move(input));
    return true;
  });
  // Wake the node only for the first queued input, because `take_urgent` then takes all of them.
  if (is_accepted && !has_urgent_.exchange(true, std::memory_order_acq_rel)) (void)tell(node_input::wake_up{});
  return is_accepted;
}

std::vector<node_input::urgent> node_inbox::take_urgent() {
  // Clear the flag first, so that a later input sets it again. Use `exchange`, because a plain store could take
  // effect after the queue has been read.
  (void)has_urgent_.exchange(false, std::memory_order_acq_rel);
  return urgent_.with([](urgent_queue& queue) { return std::exchange(queue, {}).inputs; });
}

}  // namespace muster::cluster
