#include "muster/cluster/driver/route.hpp"

#include <array>
#include <utility>

#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/messaging/backoffs.hpp"
#include "muster/cluster/messaging/buffer_cache.hpp"
#include "muster/cluster/messaging/peer_link.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/request_header.hpp"

namespace muster::cluster {
namespace {

bytes bytes_of(const outbound_message& message) {
  byte_writer writer;
  message.write(writer);
  return std::move(writer).take();
}

}  // namespace

std::shared_ptr<peer_link> route::link_to(const actor_node& peer) const {
  auto link = state_->link_to(peer);
  if (!link && state_->gateway && is_guest_name(peer.name)) link = state_->gateway->link_to(peer);
  return link;
}

std::optional<actor_kernel::wait_key> route::backpressure(const actor_address& to) const {
  // Report room for an unreachable node, so that the sender does not wait: its `tell` fails anyway.
  const auto link = link_to(to.node);
  return link ? link->backpressure(to) : std::nullopt;
}

result<void> route::tell(const actor_address& to, const outbound_message& message) {
  const auto link = link_to(to.node);
  if (!link) return fail(errc::unavailable, "{} lives on a node that is not a member of the cluster", to);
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
  const links::message_header header{to.path, to.incarnation.value(), name};
  const auto* const request = message.request();
  // An answer carries no trace, because the asker continues with its own trace.
  const bytes record = encode_record(request, kind == role::answer ? nullptr : message.trace(),
                                     request != nullptr ? link->settings().clock.now() : instant{});
  const auto outcome = name == actor_kernel::unanswered_name
                           ? link->send_notice(header, content, order)
                           : link->send({header, content, message.has_credit(), record, buffer}, order);
  if (outcome == peer_link::outcome::accepted) return {};
  if (outcome == peer_link::outcome::refused) return fail(actor_kernel::old_member_refusal(to.node));
  if (outcome == peer_link::outcome::full) {
    return fail(errc::limit_exceeded, "the send queue for the node '{}' is full; try again later", to.node.name);
  }
  return fail(errc::unavailable, "the node of {} cannot be reached now", to);
}

bool route::set_watched(const death_watch& watcher, bool is_wanted) const {
  const bool is_of_guest = state_->gateway && is_guest_name(watcher.target().node.name);
  if (is_of_guest && is_wanted && !link_to(watcher.target().node)) return false;
  node_input::remote_watch input{watcher, is_wanted};
  return is_of_guest ? state_->gateway->tell(std::move(input)) : state_->inbox.tell(std::move(input));
}

void route::watch(const death_watch& watcher) {
  if (!set_watched(watcher, /*is_wanted=*/true)) watcher.notify_terminated();
}

void route::unwatch(const death_watch& watcher) { set_watched(watcher, /*is_wanted=*/false); }

void route::stop(const actor_address& address, stop_when when) {
  const auto link = link_to(address.node);
  if (!link || address.path.size() > path_bytes_max) return;
  const std::array content{static_cast<std::uint8_t>(when)};
  link->send_notice({address.path, address.incarnation.value(), link_notice::stop}, content);
}

void route::announce_backoff(const actor_address& actor, bool waits) {
  // Leave out the entities, and stop at a limit, so that mass failures do not displace the program's registrations.
  constexpr std::size_t listed_max = 30'000;
  const auto kernel = state_->kernel.lock();
  if (!kernel || !actor.path.starts_with("/user/") || (waits && kernel->backoffs.size() > listed_max)) return;
  const gossip::entry entry{gossip::shared_text{actor.path}, actor.incarnation.value(), {}};
  (void)state_->inbox.tell(node_input::change_registrations{[entry, waits](registrations& own) {
    waits ? void(own.add(backoff_key, entry)) : void(own.remove(backoff_key, entry));
  }});
}

void route::begin_leave(std::function<void()> on_done) {
  state_->is_shutting_down = true;
  state_->inbox.tell_with_callback<node_input::drain>(std::move(on_done));
}

void route::finish_sending(std::function<void()> on_done) {
  state_->inbox.tell_with_callback<node_input::finish_sending>(std::move(on_done));
}

}  // namespace muster::cluster
