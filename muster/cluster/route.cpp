#include "muster/cluster/route.hpp"

#include <array>
#include <utility>

#include "muster/actor/cell.hpp"
#include "muster/actor/rejection.hpp"
#include "muster/cluster/buffer_cache.hpp"
#include "muster/cluster/frame.hpp"
#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/link_arrivals.hpp"
#include "muster/cluster/link_notices.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/old_route.hpp"
#include "muster/cluster/request_heading.hpp"

namespace muster::cluster {
namespace {

/// A gossip frame up to this size holds only a few changes, so the transport's thread may handle it directly.
constexpr std::size_t small_gossip_bytes = 1024;

/// Added to the size of each queued *urgent input* (a membership frame or a connection event), so that empty inputs
/// count towards the queue's byte limit too.
constexpr std::size_t urgent_overhead_bytes = sizeof(node_input::urgent);
/// Added to the size of each frame in the mailbox, so that empty frames count towards the byte limit too.
constexpr std::size_t arrival_overhead_bytes = sizeof(node_input::frame_received);

/// Whether the node's mailbox has room for this incoming frame. The frames in the mailbox may use seven eighths of
/// `arrived_bytes_max`; the rest is for urgent inputs. If no frame is waiting, any frame is accepted, because the
/// largest allowed frame may exceed those seven eighths.
bool has_room_for_arrival(const node_state& state, std::size_t frame_bytes) noexcept {
  const std::size_t queued = state.arrived_bytes->load(std::memory_order_relaxed);
  return queued == 0 || queued + frame_bytes <= state.arrived_bytes_max / 8 * 7;
}

/// Rejects a guest's message to a member with an old release, which could not answer the guest. This applies both on
/// the guest itself and on a member that forwards the guest's request.
result<void> check_for_old_peer(const node_state& state, const peer_link& link,
                                const actor_kernel::request_record* request) {
  const bool is_for_guest = request != nullptr && request->origin && is_guest_name(request->origin->name);
  if (!is_for_guest && !is_guest_name(link.settings().self.name)) return {};
  const error cause{
      errc::incompatible,
      fmt::format("the member '{}' runs a release before 0.6.0, which does not support guests; upgrade that member",
                  link.settings().peer.name)};
  if (request != nullptr) {
    fail_request(*state.kernel.lock(), *request, cause, actor_kernel::request_fate::not_delivered);
  }
  return fail(cause);
}

bytes bytes_of(const outbound_message& message) {
  byte_writer writer;
  message.write(writer);
  return std::move(writer).take();
}

}  // namespace

std::shared_ptr<peer_link> node_state::link_to(const std::string& name) const {
  return links.with([&](const link_map& known) {
    const auto found = known.find(name);
    return found != known.end() ? found->second : nullptr;
  });
}

std::shared_ptr<peer_link> node_state::link_to(const actor_node& member) const {
  auto link = link_to(member.name);
  if (link && link->settings().peer.incarnation != member.incarnation) link = nullptr;
  return link;
}

void node_state::configure(const actor_system& system, const options& settings,
                           std::shared_ptr<const inbound_codecs> decoders) {
  kernel = system.kernel();
  codecs = std::move(decoders);
  frame_bytes_max = settings.frame_bytes_max;
  waiting_bytes_max = settings.waiting_bytes_max;
  arrived_bytes_max = settings.arrived_bytes_max;
  gossip_options = settings.gossip;
  gossip_interval = settings.gossip.gossip_interval.count();
  gossip_interval_max = std::max(gossip::options{}.gossip_interval, settings.membership.removed_horizon / 12);
  urgent_frame_bytes_max = settings.membership.message_bytes_max + frame_overhead_bytes_max;
}

std::shared_ptr<peer_link> route::link_to(const actor_node& peer) const {
  auto link = state_->link_to(peer);
  if (!link && state_->gateway && is_guest_name(peer.name)) link = state_->gateway->link_to(peer);
  return link;
}

bool route::has_room(const actor_address& to) const {
  // Report room for an unreachable node, so that the sender does not wait: its `tell` fails anyway.
  const auto link = link_to(to.node);
  const auto outcome = link ? link->check_room(to) : peer_link::outcome::unreachable;
  if (outcome == peer_link::outcome::old_peer) return old_route::has_room(*state_, *link);
  return outcome != peer_link::outcome::full;
}

result<void> route::tell(const actor_address& to, const outbound_message& message) {
  const auto link = link_to(to.node);
  if (!link) return fail(errc::unavailable, "{} lives on a node that is not a member of the cluster", to);
  if (link->release() == peer_release::old) {
    if (auto allowed = check_for_old_peer(*state_, *link, message.request()); !allowed) return allowed;
  }
  const auto encoded = message.encoded();
  bytes written = encoded ? bytes{} : bytes_of(message);
  const byte_view content = encoded.value_or(written);
  // Let the link keep the buffer of a large message.
  const auto buffer = written.size() > links::full_batch_bytes ? buffer_cache::share(std::move(written)) : nullptr;
  const std::string_view name = message.name();
  const std::size_t size = content.size() + tell_overhead_bytes_max(to.path, name);
  if (size > state_->frame_bytes_max || name.size() > message_name_bytes_max || to.path.size() > path_bytes_max) {
    return fail(
        errc::invalid_argument,
        "a message '{}' for {} takes up to {} bytes; between nodes at most {} are allowed (cluster.frame-bytes-max)",
        name, to, size, state_->frame_bytes_max);
  }
  using role = links::ordering::role;
  const role kind = message.is_barrier()                                 ? role::barrier
                    : to.path.starts_with(actor_kernel::ask_path_prefix) ? role::answer
                                                                         : role::plain;
  const links::ordering order{kind, actor_kernel::cell::running_here().value()};
  const links::heading heading{to.path, to.incarnation.value(), name};
  const auto* const request = message.request();
  // An answer carries no trace, because the asker continues with its own trace.
  const bytes record = encode_record(request, kind == role::answer ? nullptr : message.trace(),
                                     request != nullptr ? link->settings().clock.now() : instant{});
  auto outcome = name == actor_kernel::unanswered_name
                     ? link->send_notice(heading, content, order)
                     : link->send({heading, content, message.has_credit(), record, buffer}, order);
  if (outcome == peer_link::outcome::old_peer) {
    outcome = old_route::send(*state_, link, to, name, {content.begin(), content.end()});
  }
  if (outcome == peer_link::outcome::accepted) return {};
  if (outcome == peer_link::outcome::full) {
    return fail(errc::limit_exceeded, "the send queue for the node '{}' is full; try again later", to.node.name);
  }
  return fail(errc::unavailable, "the node of {} cannot be reached now", to);
}

bool route::set_watched(const death_watch& watcher, bool is_wanted) const {
  const bool is_of_guest = state_->gateway && is_guest_name(watcher.target().node.name);
  if (is_of_guest && is_wanted && !link_to(watcher.target().node)) return false;
  node_input::remote_watch input{watcher, is_wanted};
  return is_of_guest ? state_->gateway->tell(std::move(input)) : state_->tell(std::move(input));
}

void route::watch(const death_watch& watcher) {
  if (!set_watched(watcher, /*is_wanted=*/true)) watcher.notify_terminated();
}

void route::unwatch(const death_watch& watcher) { set_watched(watcher, /*is_wanted=*/false); }

void route::stop(const actor_address& address, stop_when when) {
  const auto link = link_to(address.node);
  if (!link || address.path.size() > path_bytes_max) return;
  const std::array content{static_cast<std::uint8_t>(when)};
  if (link->send_notice({address.path, address.incarnation.value(), link_notice::stop}, content) ==
      peer_link::outcome::old_peer) {
    (void)state_->tell(node_input::remote_stop{address, when});
  }
}

void route::begin_leave(std::function<void()> on_done) {
  state_->is_shutting_down = true;
  state_->tell_with_callback<node_input::drain>(std::move(on_done));
}

void route::finish_sending(std::function<void()> on_done) {
  state_->tell_with_callback<node_input::finish_sending>(std::move(on_done));
}

// --- input ---

bool node_state::tell_urgent(node_input::urgent&& input, std::size_t size_bytes) {
  // Urgent inputs (membership frames and connection events) have an eighth of `arrived_bytes_max` to themselves. So a
  // node that is flooded with other frames still answers pings, and is not declared dead. An empty queue accepts any
  // input, because a membership frame may exceed that eighth.
  const std::size_t limit = arrived_bytes_max / 8;
  const bool has_room = urgent.with([&](urgent_inputs& queue) {
    if (!queue.inputs.empty() && queue.bytes + size_bytes > limit) return false;
    queue.bytes += size_bytes;
    queue.inputs.push_back(std::move(input));
    return true;
  });
  // Wake the node only for the first queued input, because `take_urgent` then takes all of them.
  if (has_room && !has_urgent.exchange(true, std::memory_order_acq_rel)) (void)tell(node_input::wake_up{});
  return has_room;
}

std::vector<node_input::urgent> node_state::take_urgent() {
  // Clear the flag first, so that a later input sets it again. Use `exchange`, because a plain store could take
  // effect after the queue has been read.
  (void)has_urgent.exchange(false, std::memory_order_acq_rel);
  return urgent.with([](urgent_inputs& queue) { return std::exchange(queue, {}).inputs; });
}

bool frame_receiver::handle_packet(byte_view frame, std::string_view authenticated_name) const {
  const auto decoded = decode_frame(frame);
  if (!decoded || decoded->header.layer != channel::actors) return false;
  if (!allows_name(authenticated_name, decoded->header.name)) return false;
  const auto link = state_->link_to(std::string{decoded->header.name});
  const auto content = link ? link->packet_in(frame) : std::nullopt;
  if (!content) return false;
  const auto packet = links::decode_packet(*content);
  if (!packet) return false;
  // If the node's actor is overloaded, drop the packet without acknowledging it. The sender then pauses, and resends
  // it.
  if (has_room_for_arrival(*state_, /*frame_bytes=*/0)) receive_packet(*arrivals_, link, *packet);
  return true;
}

void frame_receiver::handle_frame(bytes frame, std::string_view authenticated_name) {
  handle_line_frame(/*line=*/{}, std::move(frame), authenticated_name);
}

void frame_receiver::handle_line_ended(std::string_view line, std::string_view /*reason*/) {
  state_->gateway->handle_line_ended(line);
}

void frame_receiver::handle_line_frame(std::string_view line, bytes frame, std::string_view authenticated_name) {
  if (handle_packet(frame, authenticated_name)) return;
  if (state_->gateway && state_->gateway->handle_frame(line, frame, authenticated_name)) return;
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
  if (!is_accepted) state_->counts.dropped_frames.fetch_add(1, std::memory_order_relaxed);
}

bool frame_receiver::wants_pause_after(byte_view frame) const {
  // Apply backpressure well before the queue is full, because a full queue drops frames, and releases without links do
  // not resend them. Pause only for actor frames, so that the failure detector's pings never wait.
  return frame.size() > 1 && frame[1] == static_cast<std::uint8_t>(channel::actors) &&
         state_->arrived_bytes->load(std::memory_order_relaxed) > state_->arrived_bytes_max / 16;
}

void frame_receiver::handle_connection_lost(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/false);
}

void frame_receiver::handle_connection_refused(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/true);
}

void frame_receiver::handle_connection_accepted(std::string_view address) {
  if (state_->members.with([](const auto& snapshot) { return snapshot && snapshot->phase != phase::joining; })) return;
  (void)state_->tell_urgent(node_input::connection_accepted{std::string{address}},
                            address.size() + urgent_overhead_bytes);
}

void frame_receiver::handle_frame_lost(std::string_view address, const shared_frame& frame) {
  // Report only actor frames that were sent without a link. Membership, gossip and links recover from lost frames on
  // their own.
  if (frame->size() > 1 && (*frame)[1] == static_cast<std::uint8_t>(channel::actors) && !is_link_frame(*frame)) {
    (void)state_->tell(node_input::frame_lost{std::string{address}, frame});
  }
}

void frame_receiver::handle_connection_failed(std::string_view address, bool was_refused) {
  // If the urgent queue is full, this report is dropped. The membership protocol's probes then detect the failure.
  (void)state_->tell_urgent(node_input::connection_failed{std::string{address}, was_refused},
                            address.size() + urgent_overhead_bytes);
}

}  // namespace muster::cluster
