#include "muster/cluster/messaging/peer_link.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "muster/actor/kernel/wait_table.hpp"
#include "muster/cluster/messaging/buffer_cache.hpp"
#include "muster/cluster/shape.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/request_header.hpp"
#include "muster/cluster/wire/shape_notice.hpp"
#include "muster/links/credit_window.hpp"
#include "muster/links/receiver.hpp"

namespace muster::cluster {
namespace {

/// Limits the number of messages that a link holds. The node's actor must be able to turn them all into dead letters
/// quickly enough to still answer the failure detector's pings.
constexpr std::size_t held_count_max = 200'000;
/// Spare capacity, so that concurrent senders that have all passed the check for room can all send.
constexpr std::size_t spare_count = 1024;
/// Control messages (`link_notice`) and barriers may exceed the link's limits on bytes and messages by this factor.
constexpr std::size_t notice_factor = 2;
/// Limits the packets that one `flush` writes, so that the node's actor also gets to handle its other inputs.
constexpr std::size_t packets_per_flush_max = 16;
/// Limits the bytes that one `flush` copies under the lock, for which senders of small messages wait.
constexpr std::size_t bytes_per_flush_max = std::size_t{256} * 1024;
/// How many unhandled bytes a guest may have at a member before the guest applies backpressure to its own senders. It
/// is half of the member's default limit (`guests::quota`), at which the member would stall the whole link.
constexpr std::size_t guest_budget_bytes = std::size_t{16} * 1024 * 1024;

bytes link_frame_prefix(std::uint64_t cluster, const actor_node& from, const actor_node& to) {
  byte_writer payload;
  payload.u8(link_version);
  payload.size(to.incarnation.value());
  return encode_frame({channel::actors, cluster, from.name, from.incarnation.value()}, std::move(payload).take());
}

/// Returns a new link's first epoch. A receiver drops packets whose epoch is lower than the latest that it has seen. So
/// the epoch is derived from the time, which puts it above the epochs of earlier links between the same two
/// incarnations.
std::uint64_t first_epoch(instant now) {
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count();
  return static_cast<std::uint64_t>(std::max<std::int64_t>(milliseconds, 0)) + 1;
}

void add_mark(links::sender& out, links::message_header to, const std::optional<links::progress>& mark) {
  if (!mark) return;
  to.name = link_notice::mark;
  out.add({to, links::encode(*mark)}, {});
}

/// Strips the messages from a packet, to pause a guest that has exhausted its quota. The stripped packet still gets any
/// acknowledgement that it requests, without a report of missing data. So the guest neither gives up nor resends.
links::packet without_body(const links::packet& arrived) {
  links::packet out{.epoch = arrived.epoch, .round = arrived.round, .oldest = arrived.oldest, .number = arrived.oldest};
  out.wants_ack = arrived.wants_ack;
  return out;
}

}  // namespace

struct peer_link::cores {
  links::sender out;
  links::receiver in;
  links::credit_table windows{};

  void give_up() {
    out.give_up();
    windows.clear();
  }
};

peer_link::peer_link(setup settings)
    : setup_{std::move(settings)},
      outgoing_prefix_{link_frame_prefix(setup_.cluster_key, setup_.self, setup_.peer)},
      incoming_prefix_{link_frame_prefix(setup_.cluster_key, setup_.peer, setup_.self)} {}

peer_link::~peer_link() = default;

peer_link::cores& peer_link::cores_of(shared_state& locked) const {
  if (!locked.parts) {
    const auto owner = is_guest_name(setup_.self.name) ? links::sender::owner::guest : links::sender::owner::member;
    locked.parts = std::make_unique<cores>(cores{{first_epoch(setup_.clock.now()), setup_.timeout, owner},
                                                 links::receiver{setup_.batch_bytes_max, &buffer_cache::take}});
  }
  return *locked.parts;
}

bool peer_link::has_work(const shared_state& locked) noexcept {
  if (!locked.parts || locked.current == mode::closed) return false;
  const cores& parts = *locked.parts;
  return (locked.current == mode::open && parts.out.has_packet()) || parts.out.has_losses() ||
         parts.in.must_acknowledge() || (!locked.is_ticking && (!parts.out.is_idle() || parts.in.owes_ack()));
}

template <typename Change>
auto peer_link::update(Change&& change) {
  bool must_wake = false;
  auto out = state_.with([&](shared_state& locked) {
    auto changed = std::forward<Change>(change)(locked);
    must_wake = !locked.is_flush_requested && has_work(locked);
    locked.is_flush_requested = locked.is_flush_requested || must_wake;
    return changed;
  });
  if (must_wake) setup_.wake(shared_from_this());
  return out;
}

// --- senders ---

void peer_link::announce_shape(links::sender& out, std::string_view name) const {
  const std::string shape = setup_.codecs ? setup_.codecs->shape_of(name) : std::string{};
  if (shape.empty()) return;
  // Give this notice a path and a sender that no other message has, so that it never waits behind a large message.
  out.add({{.path = link_notice::shape_path, .name = link_notice::shape}, encode_shape_notice({name, shape})},
          {.sender = std::numeric_limits<std::uint64_t>::max()});
}

peer_link::outcome peer_link::send(links::message item, const links::ordering& order) {
  const links::message_header& to = item.to;
  const byte_view content = item.content;
  const bool is_tell = order.kind == links::ordering::role::plain && !is_of_request(item.record);
  // The hosts of singletons and entities send their votes as barriers. If a flood displaced those, a host would fence.
  const std::size_t factor = order.kind == links::ordering::role::barrier ? notice_factor : 1;
  return update([&](shared_state& locked) {
    if (locked.is_refused) return outcome::refused;
    if (!locked.is_reachable) return outcome::unreachable;
    cores& parts = cores_of(locked);
    if (parts.out.held_bytes() + content.size() > factor * setup_.held_bytes_max ||
        parts.out.held_count() >= factor * held_count_max) {
      return outcome::full;
    }
    if (parts.out.is_new_name(to.name)) announce_shape(parts.out, to.name);
    links::credit_window* const window = parts.windows.find(to.path);
    if (window != nullptr && window->has_credit()) item.has_credit = true;
    parts.out.add(item, order);
    if (window != nullptr) add_mark(parts.out, to, parts.windows.handle_sent(*window, content.size()));
    ++locked.traffic.sent;
    locked.traffic.is_sending = true;
    if (is_tell) locked.traffic.has_sent_tell = true;
    return outcome::accepted;
  });
}

peer_link::outcome peer_link::send_notice(const links::message_header& to, byte_view content,
                                          const links::ordering& order) {
  return update([&](shared_state& locked) {
    if (locked.current == mode::closed) return outcome::unreachable;
    links::sender& out = cores_of(locked).out;
    if (out.held_bytes() > notice_factor * setup_.held_bytes_max || out.held_count() > notice_factor * held_count_max) {
      return outcome::full;
    }
    out.add({to, content}, order);
    return outcome::accepted;
  });
}

actor_kernel::wait_key peer_link::wait_key_of(std::string_view path, instant recheck_at) const {
  return {setup_.waits, actor_kernel::wait_source(this), std::hash<std::string_view>{}(path), recheck_at};
}

void peer_link::wake_first_sender(std::string_view path) const {
  if (const auto key = wait_key_of(path); key.table != nullptr) key.table->wake_first(key.source, key.detail);
}

std::optional<actor_kernel::wait_key> peer_link::backpressure(const actor_address& to) {
  return update([&](shared_state& locked) -> std::optional<actor_kernel::wait_key> {
    if (locked.is_refused || !locked.is_reachable) return std::nullopt;
    cores& parts = cores_of(locked);
    // Require enough free space for the largest possible message, but for no more than half of the link's capacity.
    const std::size_t next_bytes = std::min(setup_.message_bytes_max, setup_.held_bytes_max / 2);
    if (parts.out.held_bytes() + next_bytes > setup_.held_bytes_max ||
        parts.out.held_count() + spare_count > held_count_max) {
      return wait_key_of(/*path=*/{});
    }
    // Report room for a path that is too long, so that the sender does not wait: its `tell` fails anyway.
    if (to.path.size() > links::path_bytes_max) return std::nullopt;
    links::credit_window& window = parts.windows.find_or_add(to.path);
    const bool is_over_budget = parts.windows.backlog_bytes() >= guest_budget_bytes && is_guest_name(setup_.self.name);
    if (is_over_budget ? window.backlog_bytes() == 0 : window.has_room()) return std::nullopt;
    if (is_over_budget) {
      for (const auto& [path, mark] : parts.windows.mark_all(setup_.clock.now())) {
        add_mark(parts.out, {path, any_incarnation.value(), {}}, mark);
      }
    }
    add_mark(parts.out, {to.path, to.incarnation.value(), {}}, window.handle_waiting(setup_.clock.now()));
    // The first waiting sender wakes when the next marks are due, and sends them by calling this function.
    return wait_key_of(to.path, is_over_budget ? parts.windows.next_marks_at() : window.next_mark_at());
  });
}

std::size_t peer_link::held_bytes() const {
  return state_.with([](const shared_state& locked) { return locked.parts ? locked.parts->out.held_bytes() : 0; });
}

// --- readers ---

std::optional<byte_view> peer_link::packet_in(byte_view frame) const noexcept {
  const std::size_t size = incoming_prefix_.size();
  if (frame.size() < size || !std::equal(incoming_prefix_.begin(), incoming_prefix_.end(), frame.begin())) return {};
  return frame.subspan(size);
}

void peer_link::handle_packet(const links::packet& arrived, const batch_handler& deliver) {
  delivery_.with([&](std::monostate) {
    std::optional<bytes> joined;
    auto batch = update([&](shared_state& locked) -> std::optional<byte_view> {
      if (locked.current == mode::closed) return std::nullopt;
      locked.current = mode::open;
      cores& parts = cores_of(locked);
      parts.out.handle_ack(arrived.ack, setup_.clock.now());
      if (setup_.quota && setup_.quota->is_exhausted()) return parts.in.handle_packet(without_body(arrived));
      if (arrived.kind == links::body_kind::piece) locked.traffic.is_receiving = true;
      const auto first = parts.in.handle_packet(arrived);
      joined = parts.in.take_buffer();
      return first;
    });
    while (batch) {
      const auto buffer = joined ? buffer_cache::share(std::move(*joined)) : nullptr;
      const delivered done = deliver(*batch, buffer);
      batch = update([&](shared_state& locked) -> std::optional<byte_view> {
        if (locked.current == mode::closed) return std::nullopt;
        locked.traffic.received += done.count;
        if (done.has_tell) locked.traffic.has_received_tell = true;
        if (done.has_request) locked.traffic.has_received_request = true;
        for (const links::refusal& refused : done.refusals) locked.traffic.undelivered += refused.count;
        const auto next = locked.parts->in.handle_delivered(done.refusals);
        joined = locked.parts->in.take_buffer();
        return next;
      });
    }
  });
  wake_first_sender(/*path=*/{});  // the packet may have acknowledged messages
}

void peer_link::handle_credit(std::string_view path, const links::progress& credit) {
  state_.with([&](shared_state& locked) {
    if (links::credit_window* const window = locked.parts->windows.find(path)) {
      locked.parts->windows.handle_credit(*window, credit);
    }
  });
  wake_first_sender(path);
}

bool peer_link::handle_shape(std::string_view name, std::string_view shape) {
  // Remember an incompatible type. The set needs no size limit, because only a type that this node knows can be
  // incompatible.
  return setup_.codecs && !shapes_fit(shape, setup_.codecs->shape_of(name)) && incompatible_types_.emplace(name).second;
}

bool peer_link::report_late_failure(const links::message_header& to, std::vector<std::uint64_t> asks,
                                    delivery_failure reason, const std::string& cause) {
  state_.with([](shared_state& locked) { ++locked.traffic.undelivered; });
  return outcome::accepted == send_notice({to.path, to.incarnation, link_notice::undelivered},
                                          link_notice::encode({reason, std::string{to.name}, std::move(asks),
                                                               /*is_reported=*/false, cause}));
}

// --- the node's actor ---

peer_link::effects peer_link::poll(shared_state& locked, instant now) const {
  constexpr std::size_t header_bytes = 64;
  effects out;
  if (!locked.parts || locked.current == mode::closed) return out;
  auto& [sender, receiver, windows] = *locked.parts;
  for (std::size_t copied_bytes = 0; !out.has_more;) {
    auto next = locked.current == mode::open ? sender.poll_packet(now) : std::nullopt;
    if (!next && !receiver.must_acknowledge()) break;
    links::packet& packet = next ? *next : next.emplace(sender.empty_packet());
    packet.ack = receiver.take_ack();
    packet.has_records = true;
    byte_writer frame;
    frame.reserve(outgoing_prefix_.size() + header_bytes + packet.body.size());
    frame.raw(outgoing_prefix_);
    links::encode(packet, frame);
    copied_bytes += std::exchange(packet.body, {}).size();
    out.packets.push_back({std::make_shared<const bytes>(std::move(frame).take()), std::move(packet)});
    out.has_more = out.packets.size() == packets_per_flush_max || copied_bytes >= bytes_per_flush_max;
  }
  out.has_losses = sender.has_losses();
  out.needs_decision = locked.current == mode::undecided && !sender.is_idle();
  return out;
}

peer_link::effects peer_link::flush(instant now) {
  return state_.with([&](shared_state& locked) {
    locked.is_flush_requested = false;
    effects out = poll(locked, now);
    out.starts_ticks = locked.parts && !std::exchange(locked.is_ticking, true);
    return out;
  });
}

peer_link::effects peer_link::tick(instant now) {
  return state_.with([&](shared_state& locked) {
    cores& parts = *locked.parts;
    parts.in.handle_tick();
    const bool has_timed_out = parts.out.handle_tick(now);
    if (has_timed_out) parts.windows.clear();
    effects out = poll(locked, now);
    out.has_timed_out = has_timed_out;
    out.traffic = std::exchange(locked.traffic, {});
    out.traffic.is_sending = locked.traffic.is_sending = out.traffic.is_sending && !parts.out.is_idle();
    // Keep ticking a link that has just carried messages, because it will probably carry more.
    const bool is_quiet = out.traffic.sent == 0 && out.traffic.received == 0 && !out.traffic.is_receiving &&
                          parts.out.is_idle() && !parts.in.owes_ack();
    out.ends_ticks = is_quiet || locked.current == mode::closed;
    locked.is_ticking = !out.ends_ticks;
    return out;
  });
}

void peer_link::handle_not_sent(const links::packet& header) {
  state_.with([&](shared_state& locked) { locked.parts->out.handle_not_sent(header); });
}

void peer_link::handle_connection_lost() {
  state_.with([](shared_state& locked) { locked.parts->out.handle_connection_lost(); });
}

std::vector<links::loss> peer_link::take_losses() {
  auto losses = state_.with(
      [](shared_state& locked) { return locked.parts ? locked.parts->out.take_losses() : std::vector<links::loss>{}; });
  if (setup_.waits != nullptr) setup_.waits->wake_each(actor_kernel::wait_source(this));
  return losses;
}

void peer_link::open() {
  state_.with([](shared_state& locked) {
    if (locked.current == mode::undecided) locked.current = mode::open;
  });
}

bool peer_link::refuse() {
  return state_.with([](shared_state& locked) {
    locked.is_refused = true;
    if (locked.parts) locked.parts->give_up();
    return std::exchange(locked.current, mode::closed) == mode::undecided;
  });
}

void peer_link::set_reachable(bool is_reachable) {
  state_.with([&](shared_state& locked) {
    if (std::exchange(locked.is_reachable, is_reachable) && !is_reachable && locked.parts) locked.parts->give_up();
  });
}

void peer_link::close() {
  state_.with([](shared_state& locked) {
    locked.current = mode::closed;
    locked.is_reachable = false;
    if (locked.parts) locked.parts->give_up();
  });
}

}  // namespace muster::cluster
