#include "muster/cluster/remote_actors.hpp"

#include <algorithm>
#include <utility>

namespace muster::cluster {
namespace {

/// The maximum number of messages that one retry resends. The rest follow in later retries, once the first ones are
/// confirmed.
constexpr std::size_t retries_at_once_max = 4096;

actor_key key_of(const actor_address& address) { return {address.path, address.incarnation.value()}; }

dead_letter_reason reason_of(delivery_failure why) noexcept {
  switch (why) {
    case delivery_failure::stopped: return dead_letter_reason::stopped;
    case delivery_failure::full: return dead_letter_reason::mailbox_full;
    case delivery_failure::unhandled:
    case delivery_failure::undecodable: return dead_letter_reason::unhandled;
  }
  return dead_letter_reason::unhandled;
}

}  // namespace

// --- nodes ---

void remote_actors::handle_node_up(const actor_node& node, instant now) {
  auto with = conversations_.find(node);
  const bool has_begun = with != conversations_.end();
  if (has_begun) with->second.is_reachable = true;
  if (const auto waiting = awaited_.find(node); waiting != awaited_.end()) {
    const auto met = awaited_.extract(waiting);
    with = conversation_with(node);
    for (const auto& watcher : met.mapped().watchers) {
      add_watch(with, watcher, now);
    }
  }
  terminate_awaited_before(node);
  // Earlier incarnations can no longer return.
  conversations_.erase(conversations_.lower_bound({node.name, node_incarnation{0}}), conversations_.lower_bound(node));
  if (has_begun) retry(with, now);
}

remote_actors::conversations::iterator remote_actors::conversation_with(const actor_node& node) {
  // A node that is not a member may still have a conversation, which `handle_node_dropped` has kept in case the node
  // returns. That conversation must not be used until then.
  const std::optional<bool> is_reachable = reach_(node);
  if (!is_reachable) return conversations_.end();
  const auto [with, has_begun] = conversations_.try_emplace(node, options_);
  if (has_begun) with->second.is_reachable = *is_reachable;
  return with;
}

void remote_actors::handle_node_unreachable(const actor_node& node) {
  if (const auto with = conversations_.find(node); with != conversations_.end()) {
    with->second.is_reachable = false;
    with->second.retry_at = instant_never;
  }
}

void remote_actors::handle_node_removed(const actor_node& node, instant now) {
  terminate_awaited_before({node.name, node_incarnation{node.incarnation.value() + 1}});
  const auto with = conversations_.find(node);
  if (with == conversations_.end()) return;
  flush_inboxes(with, now);
  counted_.duplicates += with->second.inbox.counters().duplicates;
  counted_.skipped += with->second.inbox.counters().skipped;
  end_watches(node, with->second);
  conversations_.erase(with);
}

void remote_actors::handle_node_dropped(const actor_node& node) {
  if (const auto with = conversations_.find(node); with != conversations_.end()) {
    end_watches(node, with->second);
    with->second.is_reachable = false;
    with->second.retry_at = instant_never;
  }
}

void remote_actors::handle_alone() {
  for (auto& [peer, waiting] : std::exchange(awaited_, {})) {
    std::ranges::move(waiting.watchers, std::back_inserter(out_.terminated));
  }
}

void remote_actors::end_watches(const actor_node& node, conversation& peer_state) {
  for (auto& [target, state] : std::exchange(peer_state.watches, {})) {
    std::ranges::move(state.watchers, std::back_inserter(out_.terminated));
  }
  peer_state.unconfirmed.clear();
  drop_watched_by(node, peer_state);
}

void remote_actors::flush_inboxes(instant now) {
  for (auto with = conversations_.begin(); with != conversations_.end(); ++with) {
    flush_inboxes(with, now);
  }
}

void remote_actors::flush_inboxes(conversations::iterator peer, instant now) {
  std::vector<actor_message> due;
  peer->second.inbox.handle_end(due);
  for (actor_message& message : due) {
    take(peer, message, now);
  }
}

void remote_actors::handle_renamed(actor_node self) {
  self_ = std::move(self);
  for (auto& [peer, with] : conversations_) {
    drop_watched_by(peer, with);
    with.sent = 0;
    counted_.duplicates += with.inbox.counters().duplicates;
    counted_.skipped += with.inbox.counters().skipped;
    with.inbox.reset();
    std::erase_if(with.watches, [](const auto& entry) { return !entry.second.is_wanted; });
    with.unconfirmed.clear();
    for (const auto& [target, state] : with.watches) {
      with.unconfirmed.insert(target);
    }
    // Watch requests must wait: the peer would drop them until it has met this node's new incarnation.
    with.is_reachable = false;
    with.retry_at = instant_never;
  }
}

// --- from this node's actors ---

bool remote_actors::tell(const actor_address& to, std::string_view name, bytes content) {
  const auto with = conversation_with(to.node);
  if (with == conversations_.end()) {
    out_.lost_messages.push_back({to, dead_letter_reason::unreachable, std::string{name}});
    return false;
  }
  ++counted_.sent;
  send(with, cluster::tell{key_of(to), std::string{name}, std::move(content)}, to);
  return true;
}

void remote_actors::watch(const death_watch& watcher, bool is_known_gone, instant now) {
  const actor_address target = watcher.target();
  if (is_known_gone) {
    out_.terminated.push_back(watcher);
    return;
  }
  if (const auto with = conversation_with(target.node); with != conversations_.end()) {
    add_watch(with, watcher, now);
    return;
  }
  // An actor may get a ref before this node learns that the ref's node has joined. So the watch waits for a while.
  const auto waiting = awaited_.try_emplace(target.node, awaited{now + options_.unknown_node_timeout, {}}).first;
  wake_at(waiting->second.until);
  auto& watchers = waiting->second.watchers;
  if (watchers.size() >= options_.watches_per_node_max) {
    out_.at_watch_limit.push_back(target.node);
    out_.terminated.push_back(watcher);
  } else if (std::ranges::find(watchers, watcher) == watchers.end()) {
    watchers.push_back(watcher);
  }
}

void remote_actors::unwatch(const death_watch& watcher, instant now) {
  const actor_address target = watcher.target();
  if (const auto waiting = awaited_.find(target.node); waiting != awaited_.end()) {
    std::erase(waiting->second.watchers, watcher);
  }
  const auto with = conversations_.find(target.node);
  if (with == conversations_.end()) return;
  const actor_key key = key_of(target);
  const auto known = with->second.watches.find(key);
  if (known == with->second.watches.end() || std::erase(known->second.watchers, watcher) == 0) return;
  if (known->second.watchers.empty()) {
    known->second.is_wanted = false;
    negotiate(with, key, now);
  }
}

void remote_actors::stop(const actor_address& address, stop_when when) {
  if (const auto with = conversation_with(address.node); with != conversations_.end()) {
    send(with, stop_request{key_of(address), when});
  }
}

void remote_actors::handle_local_ended(const actor_key& key, instant now) {
  const auto watched_here = local_.find(key);
  if (watched_here == local_.end()) return;
  const std::set<actor_node> watchers = std::move(watched_here->second);
  local_.erase(watched_here);
  for (const actor_node& node : watchers) {
    const auto with = conversations_.find(node);
    if (with == conversations_.end()) continue;
    const std::uint64_t round = ++with->second.rounds;
    with->second.watched_by[key] = watched_state::ended;
    with->second.unconfirmed_ends[key] = round;
    expect_answer(with->second, now + options_.watch_retry);
    send(with, ended{key, round});
  }
}

void remote_actors::handle_undelivered(const delivery& delivery, delivery_failure why) {
  --counted_.delivered;
  ++counted_.undelivered;
  if (const auto with = conversations_.find(delivery.from); with != conversations_.end()) {
    send(with, undelivered{delivery.message.to, delivery.message.name, why});
  }
}

// --- from other nodes, and timers ---

result<void> remote_actors::handle_payload(const actor_node& from, byte_view payload, instant now) {
  auto envelope = decode_actor_envelope(payload);
  if (!envelope) return fail(std::move(envelope).error());
  if (envelope->to != self_.incarnation.value()) {
    ++counted_.misdirected;
    return {};
  }
  const auto with = conversation_with(from);
  if (with == conversations_.end()) {
    ++counted_.misdirected;
    return {};
  }
  std::vector<actor_message> due;
  with->second.inbox.push(envelope->sequence, std::move(envelope->message), payload.size(), now, due);
  wake_at(with->second.inbox.next_deadline());
  for (actor_message& message : due) {
    take(with, message, now);
  }
  return {};
}

void remote_actors::handle_tick(instant now) {
  if (earliest_ > now) return;
  earliest_ = instant_never;
  std::vector<actor_message> due;
  for (auto with = conversations_.begin(); with != conversations_.end(); ++with) {
    with->second.inbox.handle_tick(now, due);
    for (actor_message& message : std::exchange(due, {})) {
      take(with, message, now);
    }
    if (with->second.retry_at <= now) retry(with, now);
    wake_at(std::min(with->second.retry_at, with->second.inbox.next_deadline()));
  }
  std::erase_if(awaited_, [&](auto& entry) {
    if (entry.second.until > now) {
      wake_at(entry.second.until);
      return false;
    }
    std::ranges::move(entry.second.watchers, std::back_inserter(out_.terminated));
    return true;
  });
}

remote_actors::message_counters remote_actors::counters() const {
  message_counters out = counted_;
  for (const auto& [peer, with] : conversations_) {
    out.duplicates += with.inbox.counters().duplicates;
    out.skipped += with.inbox.counters().skipped;
  }
  return out;
}

std::size_t remote_actors::watch_count() const {
  std::size_t out = 0;
  for (const auto& [peer, with] : conversations_) {
    out += with.watches.size();
  }
  return out;
}

std::size_t remote_actors::watched_count() const {
  std::size_t out = 0;
  for (const auto& [peer, with] : conversations_) {
    out += with.watched_by.size();
  }
  return out;
}

bool remote_actors::is_prefix_watched(std::string_view prefix) const {
  const auto first = local_.lower_bound({std::string{prefix}, 0});
  return first != local_.end() && first->first.path.starts_with(prefix);
}

// --- messages ---

void remote_actors::send(conversations::iterator to, actor_message message, std::optional<actor_address> recipient) {
  out_.payloads.push_back({to->first,
                           encode(actor_envelope{to->first.incarnation.value(), ++to->second.sent, std::move(message)}),
                           std::move(recipient)});
}

void remote_actors::take(conversations::iterator from, actor_message& message, instant now) {
  std::visit([&](auto& item) { handle(from, item, now); }, message);
}

void remote_actors::handle(conversations::iterator from, cluster::tell& message, instant) {
  ++counted_.delivered;
  out_.deliveries.push_back({from->first, std::move(message)});
}

void remote_actors::handle(conversations::iterator from, undelivered& message, instant) {
  out_.lost_messages.push_back(
      {actor_address{from->first, std::move(message.to.path), actor_incarnation{message.to.incarnation}},
       reason_of(message.reason), std::move(message.name)});
}

void remote_actors::handle(conversations::iterator from, cluster::watch& message, instant now) {
  conversation& with = from->second;
  if (const auto known = with.watched_by.find(message.target); known != with.watched_by.end()) {
    if (known->second == watched_state::ended) {
      send(from, ended{message.target, with.unconfirmed_ends.at(message.target)});
      expect_answer(with, now + options_.watch_retry);
    } else {
      send(from, watching{message.target, message.round});
    }
    return;
  }
  if (with.watched_by.size() >= options_.watches_per_node_max) {
    ++counted_.watches_refused;
    out_.at_watch_limit.push_back(from->first);
    send(from, watch_refused{message.target, message.round});
    return;
  }
  with.watched_by.emplace(message.target, watched_state::alive);
  auto& watchers = local_[message.target];
  if (watchers.empty()) out_.watches.push_back({message.target, true});
  watchers.insert(from->first);
  send(from, watching{message.target, message.round});
}

remote_actors::watched* remote_actors::find_asked(conversation& peer_state, const actor_key& key, std::uint64_t round) {
  const auto known = peer_state.watches.find(key);
  return known != peer_state.watches.end() && known->second.round == round ? &known->second : nullptr;
}

void remote_actors::handle(conversations::iterator from, watching& message, instant) {
  conversation& with = from->second;
  if (const watched* const asked = find_asked(with, message.target, message.round);
      asked != nullptr && asked->is_wanted) {
    with.unconfirmed.erase(message.target);
  }
}

void remote_actors::handle(conversations::iterator from, watch_refused& message, instant) {
  if (find_asked(from->second, message.target, message.round) == nullptr) return;
  out_.at_watch_limit.push_back(from->first);
  terminate_watch(from->second, message.target);
}

void remote_actors::handle(conversations::iterator from, cluster::unwatch& message, instant) {
  conversation& with = from->second;
  if (with.watched_by.erase(message.target) != 0) {
    with.unconfirmed_ends.erase(message.target);
    release_local(from->first, message.target);
  }
  send(from, unwatched{message.target, message.round});
}

void remote_actors::handle(conversations::iterator from, unwatched& message, instant) {
  conversation& with = from->second;
  if (const watched* const asked = find_asked(with, message.target, message.round);
      asked != nullptr && !asked->is_wanted) {
    with.watches.erase(message.target);
    with.unconfirmed.erase(message.target);
  }
}

void remote_actors::handle(conversations::iterator from, ended& message, instant) {
  terminate_watch(from->second, message.target);
  send(from, ended_heard{std::move(message.target), message.round});
}

void remote_actors::handle(conversations::iterator from, ended_heard& message, instant) {
  conversation& with = from->second;
  const auto unconfirmed = with.unconfirmed_ends.find(message.target);
  if (unconfirmed != with.unconfirmed_ends.end() && unconfirmed->second == message.round) {
    with.unconfirmed_ends.erase(unconfirmed);
    with.watched_by.erase(message.target);
  }
}

void remote_actors::handle(conversations::iterator, stop_request& message, instant) {
  out_.stops.push_back({std::move(message.target), message.when});
}

// --- watches ---

void remote_actors::add_watch(conversations::iterator peer, const death_watch& watcher, instant now) {
  const actor_key key = key_of(watcher.target());
  auto& watches = peer->second.watches;
  auto known = watches.find(key);
  if (known == watches.end()) {
    if (watches.size() >= options_.watches_per_node_max) {
      ++counted_.watches_refused;
      out_.at_watch_limit.push_back(peer->first);
      out_.terminated.push_back(watcher);
      return;
    }
    known = watches.emplace(key, watched{}).first;
  } else if (known->second.is_wanted) {
    auto& watchers = known->second.watchers;
    if (std::ranges::find(watchers, watcher) == watchers.end()) watchers.push_back(watcher);
    return;
  }
  known->second.is_wanted = true;
  known->second.watchers.push_back(watcher);
  negotiate(peer, key, now);
}

void remote_actors::negotiate(conversations::iterator peer, const actor_key& key, instant now) {
  peer->second.unconfirmed.insert(key);
  peer->second.watches.at(key).round = ++peer->second.rounds;
  if (!peer->second.is_reachable) return;
  expect_answer(peer->second, now + options_.watch_retry);
  send_request(peer, key);
}

void remote_actors::send_request(conversations::iterator peer, const actor_key& key) {
  const watched& state = peer->second.watches.at(key);
  if (state.is_wanted) {
    send(peer, cluster::watch{key, state.round});
  } else {
    send(peer, cluster::unwatch{key, state.round});
  }
}

void remote_actors::retry(conversations::iterator peer, instant now) {
  conversation& state = peer->second;
  state.retry_at =
      state.unconfirmed.empty() && state.unconfirmed_ends.empty() ? instant_never : now + options_.watch_retry;
  wake_at(state.retry_at);
  std::size_t sent = 0;
  for (const auto& [target, round] : state.unconfirmed_ends) {
    if (++sent > retries_at_once_max) break;
    send(peer, ended{target, round});
  }
  for (const actor_key& key : state.unconfirmed) {
    if (++sent > retries_at_once_max) break;
    send_request(peer, key);
  }
}

void remote_actors::terminate_awaited_before(const actor_node& node) {
  const auto first = awaited_.lower_bound({node.name, node_incarnation{0}});
  const auto last = awaited_.lower_bound(node);
  for (auto at = first; at != last; ++at) {
    std::ranges::move(at->second.watchers, std::back_inserter(out_.terminated));
  }
  awaited_.erase(first, last);
}

void remote_actors::terminate_watch(conversation& peer_state, const actor_key& key) {
  const auto known = peer_state.watches.find(key);
  if (known == peer_state.watches.end()) return;
  std::ranges::move(known->second.watchers, std::back_inserter(out_.terminated));
  peer_state.unconfirmed.erase(key);
  peer_state.watches.erase(known);
}

void remote_actors::drop_watched_by(const actor_node& node, conversation& peer_state) {
  for (const auto& [target, state] : peer_state.watched_by) {
    release_local(node, target);
  }
  peer_state.watched_by.clear();
  peer_state.unconfirmed_ends.clear();
}

void remote_actors::release_local(const actor_node& watcher, const actor_key& key) {
  const auto watched_here = local_.find(key);
  if (watched_here == local_.end()) return;
  watched_here->second.erase(watcher);
  if (watched_here->second.empty()) {
    local_.erase(watched_here);
    out_.watches.push_back({key, false});
  }
}

}  // namespace muster::cluster
