#include "muster/cluster/messaging/old_route.hpp"

#include <algorithm>
#include <utility>

#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster::old_route {
namespace {

constexpr std::size_t message_overhead_bytes = frame_overhead_bytes_max + transport_overhead_bytes_max;

bool has_room_in_transport(const node_state& state, const peer_link& link, std::size_t size_bytes) {
  const auto over = state.shared_transport.lock();
  return over == nullptr || over->has_room(link.settings().address, channel::actors, size_bytes);
}

}  // namespace

bool has_room(const node_state& state, peer_link& link) {
  const peer_link::old_queue& queue = link.queue_for_old_peer();
  // Require enough free space for the largest possible message, but for no more than half of the queue.
  const std::size_t next_bytes = std::min(state.frame_bytes_max, state.waiting_bytes_max / 2);
  return queue.waiting_bytes.load() + next_bytes <= state.waiting_bytes_max &&
         has_room_in_transport(state, link, queue.reserved_bytes.load() + next_bytes + message_overhead_bytes);
}

peer_link::outcome send(const node_state& state, const std::shared_ptr<peer_link>& link, const actor_address& to,
                        std::string_view name, bytes content) {
  // Reserve the space before checking the limits, so that concurrent senders cannot together accept more than the
  // transport can take.
  peer_link::old_queue& queue = link->queue_for_old_peer();
  const std::size_t size = content.size() + tell_overhead_bytes_max(to.path, name);
  node_input::remote_tell input{to,
                                std::string{name},
                                std::move(content),
                                {{link, &queue.waiting_bytes}, size},
                                {{link, &queue.reserved_bytes}, size + message_overhead_bytes}};
  if (queue.waiting_bytes.load() > state.waiting_bytes_max ||
      !has_room_in_transport(state, *link, queue.reserved_bytes.load())) {
    return peer_link::outcome::full;
  }
  return state.inbox.tell(std::move(input)) ? peer_link::outcome::accepted : peer_link::outcome::unreachable;
}

}  // namespace muster::cluster::old_route
