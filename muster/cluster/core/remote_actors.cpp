#include "muster/cluster/core/remote_actors.hpp"

#include <algorithm>
#include <utility>

#include "muster/cluster/node_names.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/links/packet.hpp"

namespace muster::cluster {
namespace {

/// Limits the messages that one `retry` resends. Later retries resend the rest, once the first are confirmed.
constexpr std::size_t retries_at_once_max = 4096;
constexpr int retry_doublings_max = 4;

template <typename Watchers>
void move_watchers(Watchers& from, std::vector<death_watch>& to) {
  for (auto& [key, watcher] : from) to.push_back(std::move(watcher));
}

actor_key key_of(const actor_address& address) { return {address.path, address.incarnation.value()}; }

}  // namespace

dead_letter_reason reason_of(delivery_failure failure) noexcept {
  switch (failure) {
    case delivery_failure::stopped: return dead_letter_reason::stopped;
    case delivery_failure::full: return dead_letter_reason::mailbox_full;
    case delivery_failure::unhandled:
    case delivery_failure::undecodable: return dead_letter_reason::unhandled;
  }
  return dead_letter_reason::unhandled;
}

// --- nodes ---

void remote_actors::handle_node_up(const actor_node& node, instant now) {
  auto peer = sessions_.find(node);
  const bool had_session = peer != sessions_.end();
  if (had_session) peer->second.is_reachable = true;
  // A guest resends its watches, because the member may have forgotten the guest meanwhile.
  if (had_session && is_guest_name(self_.name)) {
    for (const auto& [target, state] : peer->second.watches) peer->second.unconfirmed.insert(target);
  }
  if (const auto waiting = pending_watches_.find(node); waiting != pending_watches_.end()) {
    const auto entry = pending_watches_.extract(waiting);
    peer = session_with(node);
    for (const auto& [key, watcher] : entry.mapped().watchers) {
      add_watch(peer, watcher, now);
    }
  }
  terminate_pending_before(node);
  // Erase the link and watch state for earlier incarnations of `node`, which can no longer return.
  sessions_.erase(sessions_.lower_bound({node.name, node_incarnation{0}}), sessions_.lower_bound(node));
  if (had_session) retry(peer, now);
}

remote_actors::session_map::iterator remote_actors::session_with(const actor_node& node) {
  // Check membership first. `sessions_` may still have an entry for a former member, kept in case that node
  // returns, and such an entry must not be used.
  const std::optional<bool> reachability = reachability_of_(node);
  if (!reachability) return sessions_.end();
  const auto [peer, is_new] = sessions_.try_emplace(node);
  if (is_new) peer->second.is_reachable = *reachability;
  if (is_new && (is_guest_name(node.name) || is_guest_name(self_.name))) peer->second.link = link_state::agreed;
  return peer;
}

void remote_actors::handle_node_unreachable(const actor_node& node) {
  if (const auto peer = sessions_.find(node); peer != sessions_.end()) {
    peer->second.is_reachable = false;
    peer->second.retry_at = instant_never;
  }
}

void remote_actors::handle_node_removed(const actor_node& node) {
  // Add 1 to the incarnation, so that the pending watches on `node` itself end too.
  terminate_pending_before({node.name, node_incarnation{node.incarnation.value() + 1}});
  const auto peer = sessions_.find(node);
  if (peer == sessions_.end()) return;
  end_watches(node, peer->second);
  sessions_.erase(peer);
}

void remote_actors::handle_node_dropped(const actor_node& node) {
  if (const auto peer = sessions_.find(node); peer != sessions_.end()) {
    end_watches(node, peer->second);
    peer->second.link = link_state::undecided;  // a new link is negotiated if the node returns
    peer->second.is_reachable = false;
    peer->second.retry_at = instant_never;
  }
}

void remote_actors::handle_cluster_left() {
  for (auto& [peer, waiting] : std::exchange(pending_watches_, {})) {
    move_watchers(waiting.watchers, out_.terminated);
  }
}

void remote_actors::end_watches(const actor_node& node, peer_session& peer_state) {
  for (auto& [target, state] : std::exchange(peer_state.watches, {})) {
    move_watchers(state.watchers, out_.terminated);
  }
  peer_state.unconfirmed.clear();
  drop_incoming_watches(node, peer_state);
}

void remote_actors::handle_new_incarnation(actor_node self) {
  self_ = std::move(self);
  for (auto& [peer, peer_state] : sessions_) {
    drop_incoming_watches(peer, peer_state);
    peer_state.last_sequence = 0;
    peer_state.link = link_state::undecided;
    peer_state.is_offering = true;
    std::erase_if(peer_state.watches, [](const auto& entry) { return !entry.second.is_wanted; });
    peer_state.unconfirmed.clear();
    for (const auto& [target, state] : peer_state.watches) {
      peer_state.unconfirmed.insert(target);
    }
    // Hold back watch requests by marking the peer as unreachable. It would drop them until it knows this node's new
    // incarnation.
    peer_state.is_reachable = false;
    peer_state.retry_at = instant_never;
  }
}

// --- from this node's actors ---

void remote_actors::watch(const death_watch& watcher, bool is_known_gone, instant now) {
  const actor_address target = watcher.target();
  if (is_known_gone) {
    out_.terminated.push_back(watcher);
    return;
  }
  if (const auto peer = session_with(target.node); peer != sessions_.end()) {
    add_watch(peer, watcher, now);
    return;
  }
  // An actor may get a ref before this node learns that the ref's node has joined. So the watch waits for a while.
  const auto waiting =
      pending_watches_.try_emplace(target.node, pending_watches{now + options_.unknown_node_timeout, {}}).first;
  wake_at(waiting->second.deadline);
  auto& watchers = waiting->second.watchers;
  if (watchers.size() >= options_.watches_per_node_max) {
    out_.at_watch_limit.push_back(target.node);
    out_.terminated.push_back(watcher);
  } else {
    watchers.try_emplace({watcher.watcher_number(), key_of(target)}, watcher);
  }
}

void remote_actors::unwatch(const death_watch& watcher, instant now) {
  const actor_address target = watcher.target();
  if (const auto waiting = pending_watches_.find(target.node); waiting != pending_watches_.end()) {
    waiting->second.watchers.erase({watcher.watcher_number(), key_of(target)});
  }
  const auto peer = sessions_.find(target.node);
  if (peer == sessions_.end()) return;
  const actor_key key = key_of(target);
  const auto found = peer->second.watches.find(key);
  if (found == peer->second.watches.end() || found->second.watchers.erase(watcher.watcher_number()) == 0) return;
  if (found->second.watchers.empty()) {
    found->second.is_wanted = false;
    start_round(peer, key, now);
  }
}

void remote_actors::handle_local_ended(const actor_key& key, instant now) {
  const auto found = watching_nodes_.find(key);
  if (found == watching_nodes_.end()) return;
  const std::set<actor_node> watchers = std::move(found->second);
  watching_nodes_.erase(found);
  for (const actor_node& node : watchers) {
    const auto peer = sessions_.find(node);
    if (peer == sessions_.end()) continue;
    const std::uint64_t round = ++peer->second.rounds;
    peer->second.watched_by[key] = watched_state::ended;
    peer->second.unconfirmed_ends[key] = round;
    schedule_retry(peer->second, now + options_.watch_retry);
    send(peer, ended{key, round});
  }
}

// --- links ---

void remote_actors::offer_link(const actor_node& node, instant now) {
  if (const auto peer = session_with(node); peer != sessions_.end()) offer_link(peer, now);
}

void remote_actors::offer_link(session_map::iterator peer, instant now) {
  peer_session& peer_state = peer->second;
  if (peer_state.link != link_state::undecided || std::exchange(peer_state.is_offering, true)) return;
  if (!peer_state.is_reachable) return;  // `handle_node_up` will send the offer, through `retry`
  schedule_retry(peer_state, now + options_.watch_retry);
  send_link_notice(peer, link_notice::offer);
}

void remote_actors::send_link_notice(session_map::iterator to, std::string_view name) {
  tell notice{{std::string{link_notice::offer_path}, 1}, std::string{name}, encode(greeting_of(options_))};
  out_.payloads.push_back({to->first, encode(actor_envelope{to->first.incarnation.value(), ++to->second.last_sequence,
                                                            std::move(notice)})});
}

void remote_actors::handle_greeting(session_map::iterator peer, const link_greeting& greeting, instant now) {
  agree(peer, now);
  if (std::exchange(peer->second.has_greeted, true)) return;
  for (auto& setting : differences(greeting_of(options_), greeting)) {
    out_.differing_settings.emplace_back(peer->first, std::move(setting));
  }
}

void remote_actors::agree(session_map::iterator peer, instant now) {
  if (peer->second.link != link_state::undecided) return;
  peer->second.link = link_state::agreed;
  out_.link_decisions.push_back({peer->first});
  if (peer->second.is_reachable) retry(peer, now);
}

void remote_actors::refuse(session_map::iterator peer) {
  // The link may be `agreed` already, if one of the peer's packets has overtaken its greeting.
  if (std::exchange(peer->second.link, link_state::refused) == link_state::refused) return;
  out_.link_decisions.push_back({peer->first, /*is_refused=*/true});
  if (!std::exchange(peer->second.was_refused, true)) out_.refused.push_back(peer->first);
}

result<void> remote_actors::handle_link_control(const actor_node& from, byte_view payload, instant now) {
  auto envelope = decode_actor_envelope(payload);
  if (!envelope) return fail(std::move(envelope).error());
  const auto peer = envelope->to == self_.incarnation.value() ? session_with(from) : sessions_.end();
  if (peer == sessions_.end()) {
    ++counters_.misdirected;
    return {};
  }
  agree(peer, now);  // this message has come over a link, so the peer has opened it
  return std::visit(
      [&](auto& message) -> result<void> {
        if constexpr (requires { message.round; }) {
          handle(peer, message, now);
          return {};
        } else {
          return fail(errc::corrupt, "a control message of a link is of kind {}, which is not about a watch",
                      envelope->message.index());
        }
      },
      envelope->message);
}

result<void> remote_actors::reject_packet(byte_view payload) {
  byte_reader reader{payload.subspan(1)};
  (void)reader.size();  // skip the receiver's incarnation
  if (auto packet = links::decode_packet(reader.rest()); !packet) return fail(std::move(packet).error());
  ++counters_.misdirected;
  return {};
}

void remote_actors::count(const link_traffic& traffic) noexcept {
  counters_.sent += traffic.sent;
  counters_.undelivered += traffic.undelivered;
  counters_.delivered += traffic.received;
  counters_.delivered -= std::min(counters_.delivered, traffic.undelivered);
}

// --- from other nodes, and timers ---

result<void> remote_actors::handle_payload(const actor_node& from, byte_view payload, instant now) {
  if (!payload.empty() && payload.front() == link_version) return reject_packet(payload);
  auto envelope = decode_actor_envelope(payload);
  if (!envelope) return fail(std::move(envelope).error());
  if (envelope->to != self_.incarnation.value()) {
    ++counters_.misdirected;
    return {};
  }
  const auto peer = session_with(from);
  if (peer == sessions_.end()) {
    ++counters_.misdirected;
    return {};
  }
  // A release without links answers an offer with `undelivered`, and sends its actors' messages here too. Releases
  // with links send nothing but greetings here, and those of 0.5.0 or earlier lack `is_current`.
  const auto* const told = std::get_if<tell>(&envelope->message);
  const bool is_greeting = told != nullptr && (told->name == link_notice::offer || told->name == link_notice::accept);
  const link_greeting greeting = is_greeting ? decode_link_greeting(told->content) : link_greeting{};
  if (!greeting.is_current) {
    refuse(peer);
    return {};
  }
  if (told->name == link_notice::offer) send_link_notice(peer, link_notice::accept);
  handle_greeting(peer, greeting, now);
  return {};
}

void remote_actors::handle_tick(instant now) {
  if (next_deadline_ > now) return;
  next_deadline_ = instant_never;
  for (auto peer = sessions_.begin(); peer != sessions_.end(); ++peer) {
    if (peer->second.retry_at <= now) retry(peer, now);
    wake_at(peer->second.retry_at);
  }
  std::erase_if(pending_watches_, [&](auto& entry) {
    if (entry.second.deadline > now) {
      wake_at(entry.second.deadline);
      return false;
    }
    move_watchers(entry.second.watchers, out_.terminated);
    return true;
  });
}

std::size_t remote_actors::watch_count() const {
  std::size_t out = 0;
  for (const auto& [peer, peer_state] : sessions_) {
    out += peer_state.watches.size();
  }
  return out;
}

std::size_t remote_actors::incoming_watch_count() const {
  std::size_t out = 0;
  for (const auto& [peer, peer_state] : sessions_) {
    out += peer_state.watched_by.size();
  }
  return out;
}

bool remote_actors::is_prefix_watched(std::string_view prefix) const {
  const auto first = watching_nodes_.lower_bound({std::string{prefix}, 0});
  return first != watching_nodes_.end() && first->first.path.starts_with(prefix);
}

// --- messages ---

void remote_actors::send(session_map::iterator to, actor_message message) {
  // The link keeps messages in order, so the envelope's sequence number is unused and always 1.
  out_.link_controls.push_back(
      {to->first, encode(actor_envelope{to->first.incarnation.value(), 1, std::move(message)})});
}

void remote_actors::handle(session_map::iterator from, cluster::watch& message, instant now) {
  peer_session& peer_state = from->second;
  if (const auto found = peer_state.watched_by.find(message.target); found != peer_state.watched_by.end()) {
    if (found->second == watched_state::ended) {
      send(from, ended{message.target, peer_state.unconfirmed_ends.at(message.target)});
      schedule_retry(peer_state, now + options_.watch_retry);
    } else {
      send(from, watching{message.target, message.round});
    }
    return;
  }
  if (peer_state.watched_by.size() >= options_.watches_per_node_max) {
    ++counters_.watches_refused;
    out_.at_watch_limit.push_back(from->first);
    send(from, watch_refused{message.target, message.round});
    return;
  }
  peer_state.watched_by.emplace(message.target, watched_state::alive);
  auto& watchers = watching_nodes_[message.target];
  if (watchers.empty()) out_.watches.push_back({message.target, /*is_wanted=*/true});
  watchers.insert(from->first);
  send(from, watching{message.target, message.round});
}

remote_actors::outgoing_watch* remote_actors::find_watch(peer_session& peer_state, const actor_key& key,
                                                         std::uint64_t round) {
  const auto found = peer_state.watches.find(key);
  return found != peer_state.watches.end() && found->second.round == round ? &found->second : nullptr;
}

void remote_actors::handle(session_map::iterator from, watching& message, instant) {
  peer_session& peer_state = from->second;
  if (const outgoing_watch* const state = find_watch(peer_state, message.target, message.round);
      state != nullptr && state->is_wanted) {
    peer_state.unconfirmed.erase(message.target);
  }
}

void remote_actors::handle(session_map::iterator from, watch_refused& message, instant) {
  if (find_watch(from->second, message.target, message.round) == nullptr) return;
  out_.at_watch_limit.push_back(from->first);
  terminate_watch(from->second, message.target);
}

void remote_actors::handle(session_map::iterator from, cluster::unwatch& message, instant) {
  peer_session& peer_state = from->second;
  if (peer_state.watched_by.erase(message.target) != 0) {
    peer_state.unconfirmed_ends.erase(message.target);
    remove_watching_node(from->first, message.target);
  }
  send(from, unwatched{message.target, message.round});
}

void remote_actors::handle(session_map::iterator from, unwatched& message, instant) {
  peer_session& peer_state = from->second;
  if (const outgoing_watch* const state = find_watch(peer_state, message.target, message.round);
      state != nullptr && !state->is_wanted) {
    peer_state.watches.erase(message.target);
    peer_state.unconfirmed.erase(message.target);
  }
}

void remote_actors::handle(session_map::iterator from, ended& message, instant) {
  terminate_watch(from->second, message.target);
  send(from, ended_heard{std::move(message.target), message.round});
}

void remote_actors::handle(session_map::iterator from, ended_heard& message, instant) {
  peer_session& peer_state = from->second;
  const auto unconfirmed = peer_state.unconfirmed_ends.find(message.target);
  if (unconfirmed != peer_state.unconfirmed_ends.end() && unconfirmed->second == message.round) {
    peer_state.unconfirmed_ends.erase(unconfirmed);
    peer_state.watched_by.erase(message.target);
  }
}

// --- watches ---

void remote_actors::add_watch(session_map::iterator peer, const death_watch& watcher, instant now) {
  const actor_key key = key_of(watcher.target());
  auto& watches = peer->second.watches;
  auto found = watches.find(key);
  if (found == watches.end()) {
    if (watches.size() >= options_.watches_per_node_max) {
      ++counters_.watches_refused;
      out_.at_watch_limit.push_back(peer->first);
      out_.terminated.push_back(watcher);
      return;
    }
    found = watches.emplace(key, outgoing_watch{}).first;
  }
  found->second.watchers.try_emplace(watcher.watcher_number(), watcher);
  if (!std::exchange(found->second.is_wanted, true)) start_round(peer, key, now);
}

void remote_actors::start_round(session_map::iterator peer, const actor_key& key, instant now) {
  peer->second.unconfirmed.insert(key);
  peer->second.watches.at(key).round = ++peer->second.rounds;
  if (peer->second.link != link_state::agreed) return offer_link(peer, now);
  if (!peer->second.is_reachable) return;
  schedule_retry(peer->second, now + options_.watch_retry);
  send_request(peer, key);
}

void remote_actors::send_request(session_map::iterator peer, const actor_key& key) {
  const outgoing_watch& state = peer->second.watches.at(key);
  if (state.is_wanted) {
    send(peer, cluster::watch{key, state.round});
  } else {
    send(peer, cluster::unwatch{key, state.round});
  }
}

void remote_actors::retry(session_map::iterator peer, instant now) {
  peer_session& peer_state = peer->second;
  if (peer_state.link != link_state::agreed) {
    peer_state.retry_at = instant_never;
    if (std::exchange(peer_state.is_offering, false)) offer_link(peer, now);
    return;
  }
  // Back off while nothing is confirmed. A link still holds the earlier copies, unless it has given them up, so
  // frequent retries would fill a slow link with duplicates.
  const std::size_t count = peer_state.unconfirmed.size() + peer_state.unconfirmed_ends.size();
  const bool is_fruitless = count >= std::exchange(peer_state.last_unconfirmed, count);
  peer_state.fruitless_retries =
      is_fruitless && count != 0 ? std::min(peer_state.fruitless_retries + 1, retry_doublings_max) : 0;
  peer_state.retry_at = count == 0 ? instant_never : now + options_.watch_retry * (1 << peer_state.fruitless_retries);
  wake_at(peer_state.retry_at);
  std::size_t sent = 0;
  for (const auto& [target, round] : peer_state.unconfirmed_ends) {
    if (++sent > retries_at_once_max) break;
    send(peer, ended{target, round});
  }
  for (const actor_key& key : peer_state.unconfirmed) {
    if (++sent > retries_at_once_max) break;
    send_request(peer, key);
  }
}

void remote_actors::terminate_pending_before(const actor_node& node) {
  const auto first = pending_watches_.lower_bound({node.name, node_incarnation{0}});
  const auto last = pending_watches_.lower_bound(node);
  for (auto it = first; it != last; ++it) {
    move_watchers(it->second.watchers, out_.terminated);
  }
  pending_watches_.erase(first, last);
}

void remote_actors::terminate_watch(peer_session& peer_state, const actor_key& key) {
  const auto found = peer_state.watches.find(key);
  if (found == peer_state.watches.end()) return;
  move_watchers(found->second.watchers, out_.terminated);
  peer_state.unconfirmed.erase(key);
  peer_state.watches.erase(found);
}

void remote_actors::drop_incoming_watches(const actor_node& node, peer_session& peer_state) {
  for (const auto& [target, state] : peer_state.watched_by) {
    remove_watching_node(node, target);
  }
  peer_state.watched_by.clear();
  peer_state.unconfirmed_ends.clear();
}

void remote_actors::remove_watching_node(const actor_node& watcher, const actor_key& key) {
  const auto found = watching_nodes_.find(key);
  if (found == watching_nodes_.end()) return;
  found->second.erase(watcher);
  if (found->second.empty()) {
    watching_nodes_.erase(found);
    out_.watches.push_back({key, /*is_wanted=*/false});
  }
}

}  // namespace muster::cluster
