#include "muster/cluster/route.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "muster/cluster/frame.hpp"

namespace muster::cluster {
namespace {

/// A gossip frame up to this size holds only a few changes, so the transport's thread may handle it directly.
constexpr std::size_t small_gossip_bytes = 1024;

/// A message up to this size is encoded with one allocation.
constexpr std::size_t small_message_bytes = 64;
constexpr std::size_t message_overhead_bytes = frame_overhead_bytes_max + transport_overhead_bytes_max;

/// Added to the size of each queued *urgent input* (a membership frame or a broken connection), so that empty inputs
/// count towards the queue's byte limit too.
constexpr std::size_t urgent_overhead_bytes = sizeof(node_input::urgent);
/// Likewise for the other frames.
constexpr std::size_t arrival_overhead_bytes = sizeof(node_input::frame_received);

/// Whether the node's mailbox has room for this incoming frame. The frames in the mailbox may use seven eighths of
/// `arrived_bytes_max`; the rest is for urgent inputs. If no frame is waiting, any frame is accepted, because the
/// largest allowed frame may exceed those seven eighths.
bool has_room_for_arrival(const node_state& state, std::size_t frame_bytes) noexcept {
  const std::size_t queued = state.arrived_bytes->load(std::memory_order_relaxed);
  return queued == 0 || queued + frame_bytes <= state.arrived_bytes_max / 8 * 7;
}

}  // namespace

std::optional<node_state::peer_route> node_state::route_to(const actor_node& member) const {
  return routes.with([&](const auto& known) -> std::optional<peer_route> {
    const auto found = known.find(member.name);
    if (found == known.end() || found->second.incarnation != member.incarnation) return std::nullopt;
    return found->second;
  });
}

bool route::has_room(const actor_node& node) const {
  const auto peer = state_->route_to(node);
  if (!peer || !peer->is_reachable) return true;  // `tell` fails for another reason
  const node_state::peer_queue& queue = *peer->queue;
  // Leave room for the largest message, unless that alone fills the queue.
  const std::size_t next_bytes = std::min(state_->frame_bytes_max, state_->waiting_bytes_max / 2);
  return queue.waiting_bytes.load() + next_bytes <= state_->waiting_bytes_max &&
         queue.over->has_room(queue.address, channel::actors,
                              queue.reserved_bytes.load() + next_bytes + message_overhead_bytes);
}

result<void> route::tell(const actor_address& to, const outbound_message& message) {
  const auto peer = state_->route_to(to.node);
  if (!peer) return fail(errc::unavailable, "{} lives on a node that is not a member of the cluster", to);
  if (!peer->is_reachable) return fail(errc::unavailable, "the node of {} cannot be reached now", to);
  byte_writer writer;
  writer.reserve(small_message_bytes);
  message.write(writer);
  bytes content = std::move(writer).take();
  const std::string_view name = message.name();
  const std::size_t size = content.size() + tell_overhead_bytes_max(to.path, name);
  if (size > state_->frame_bytes_max || name.size() > message_name_bytes_max || to.path.size() > path_bytes_max) {
    return fail(
        errc::invalid_argument,
        "a message '{}' for {} takes up to {} bytes; between nodes at most {} are allowed (cluster.frame-bytes-max)",
        name, to, size, state_->frame_bytes_max);
  }
  // Reserve the room first and check it then, so that the transport can take every message that is accepted here.
  node_state::peer_queue& queue = *peer->queue;
  node_input::remote_tell input{to,
                                std::string{name},
                                std::move(content),
                                {{peer->queue, &queue.waiting_bytes}, size},
                                {{peer->queue, &queue.reserved_bytes}, size + message_overhead_bytes}};
  if (queue.waiting_bytes.load() > state_->waiting_bytes_max ||
      !queue.over->has_room(queue.address, channel::actors, queue.reserved_bytes.load())) {
    return fail(errc::limit_exceeded, "the send queue for the node '{}' is full; try again later", to.node.name);
  }
  if (!state_->tell(std::move(input))) return fail(errc::unavailable, "this node has left the cluster");
  return {};
}

void route::watch(const death_watch& watcher) {
  if (!state_->tell(node_input::remote_watch{watcher, /*is_wanted=*/true})) watcher.notify_terminated();
}

void route::unwatch(const death_watch& watcher) {
  (void)state_->tell(node_input::remote_watch{watcher, /*is_wanted=*/false});
}

void route::stop(const actor_address& address, stop_when when) {
  (void)state_->tell(node_input::remote_stop{address, when});
}

void route::begin_leave(std::function<void()> on_done) {
  state_->is_shutting_down = true;
  state_->tell_with_callback<node_input::drain>(std::move(on_done));
}

// --- input ---

bool node_state::tell_urgent(node_input::urgent&& input, std::size_t size_bytes) {
  // Urgent inputs (membership frames and broken connections) have an eighth of `arrived_bytes_max` to themselves. So a
  // node that is flooded with other frames still answers pings, and is not declared dead. An empty queue accepts any
  // input, because a membership frame may exceed that eighth.
  const std::size_t limit = arrived_bytes_max / 8;
  const bool has_room = urgent.with([&](urgent_inputs& queue) {
    if (!queue.inputs.empty() && queue.bytes + size_bytes > limit) return false;
    queue.bytes += size_bytes;
    queue.inputs.push_back(std::move(input));
    return true;
  });
  // One `wake_up` is enough for all inputs that arrive until the node calls `take_urgent`.
  if (has_room && !has_urgent.exchange(true, std::memory_order_acq_rel)) (void)tell(node_input::wake_up{});
  return has_room;
}

std::vector<node_input::urgent> node_state::take_urgent() {
  // Clear the flag first, so that a later input sets it again. Use `exchange`, because a plain store could take
  // effect after the queue has been read.
  (void)has_urgent.exchange(false, std::memory_order_acq_rel);
  return urgent.with([](urgent_inputs& queue) { return std::exchange(queue, {}).inputs; });
}

void frame_receiver::handle_frame(bytes frame, std::string_view authenticated_name) {
  const std::size_t size = frame.size();
  // The second byte of a frame is its `frame_header::layer`.
  const bool is_membership = size > 1 && frame[1] == static_cast<std::uint8_t>(channel::membership);
  bool is_accepted = false;
  if (is_membership && size <= state_->urgent_frame_bytes_max) {
    is_accepted =
        state_->tell_urgent(node_input::membership_received{std::move(frame), std::string{authenticated_name}},
                            size + urgent_overhead_bytes);
  } else if (has_room_for_arrival(*state_, size + arrival_overhead_bytes)) {
    is_accepted = true;
    counted_bytes queued_bytes{state_->arrived_bytes, size + arrival_overhead_bytes};
    std::string name{authenticated_name};
    // The node must handle pending urgent inputs before this frame, because one of them may announce the frame's
    // sender as a new member. A `gossip_received` may be handled directly on this thread, ahead of those inputs. So
    // while urgent inputs are pending, send `frame_received`, which waits for a thread of the actor system's pool.
    if (size > 1 && size <= small_gossip_bytes && frame[1] == static_cast<std::uint8_t>(channel::gossip) &&
        !state_->has_urgent.load(std::memory_order_acquire)) {
      (void)state_->tell(node_input::gossip_received{std::move(frame), std::move(name), std::move(queued_bytes)});
    } else {
      (void)state_->tell(node_input::frame_received{std::move(frame), std::move(name), std::move(queued_bytes)});
    }
  }
  if (!is_accepted) state_->dropped_frames.fetch_add(1, std::memory_order_relaxed);
}

bool frame_receiver::wants_pause_after(byte_view frame) const {
  // Slow the senders early. Their frames are still dropped if the node stays behind. Probes never wait.
  return frame.size() > 1 && frame[1] == static_cast<std::uint8_t>(channel::actors) &&
         state_->arrived_bytes->load(std::memory_order_relaxed) > state_->arrived_bytes_max / 16;
}

void frame_receiver::handle_connection_lost(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/false);
}

void frame_receiver::handle_connection_refused(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/true);
}

void frame_receiver::handle_frame_lost(std::string_view address, const shared_frame& frame) {
  // Report only actor frames. Membership and gossip recover from lost frames on their own.
  if (frame->size() > 1 && (*frame)[1] == static_cast<std::uint8_t>(channel::actors)) {
    (void)state_->tell(node_input::frame_lost{std::string{address}, frame});
  }
}

void frame_receiver::handle_connection_failed(std::string_view address, bool was_refused) {
  // If the urgent queue is full, this report is dropped. The membership protocol's probes then detect the failure.
  (void)state_->tell_urgent(node_input::connection_failed{std::string{address}, was_refused},
                            address.size() + urgent_overhead_bytes);
}

}  // namespace muster::cluster
