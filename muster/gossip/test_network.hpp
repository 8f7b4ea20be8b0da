#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/gossip/message_codec.hpp"
#include "muster/gossip/replicator.hpp"

namespace muster::gossip::testing {

[[nodiscard]] inline entry some_entry(std::string_view path, std::uint64_t incarnation_number = 1,
                                      std::string_view type = "api") {
  return {shared_text{path}, incarnation_number, shared_text{type}};
}

/// A registration as a node sees it: the key, the node that made it, and the actor's incarnation. The actor's path is
/// left out, because `network::entry_for` derives it from the key.
using visible_registration = std::tuple<std::string, std::string, std::uint64_t>;

/// Runs gossip replicators in virtual time on a network with injectable faults. Messages travel as bytes. The test
/// acts as the membership layer. The same seed and calls give the same run.
class network {
 public:
  struct node {
    origin_id id;
    std::unique_ptr<prng> random;
    std::unique_ptr<replicator> gossip;
    bool paused{false};
    std::vector<std::pair<origin_id, bytes>> backlog;  // messages received while paused
    /// The result of applying all changes that the replicator has reported. Must equal the replicator's registrations.
    std::set<std::tuple<std::string, origin_id, entry>> visible_entries;
    std::vector<event> events;
    std::optional<gossip::forgotten_self> forgotten_self;
    std::size_t changes{0};
    std::size_t messages_sent{0};
    std::size_t bytes_sent{0};
    std::size_t longest_message{0};
  };

  struct faults {
    std::uint64_t lost_percent{0};
    std::uint64_t duplicated_percent{0};
    duration delay_max{std::chrono::milliseconds{1}};
    bool in_order{true};  ///< if false, messages may overtake each other
  };

  faults link_faults;
  options settings;

  explicit network(std::uint64_t seed = 1) : random_{seed} {}

  [[nodiscard]] instant now() const noexcept { return now_; }
  [[nodiscard]] node& at(const std::string& name) { return nodes_.at(name); }
  [[nodiscard]] replicator& gossip(const std::string& name) { return *nodes_.at(name).gossip; }
  [[nodiscard]] std::map<std::string, node>& nodes() noexcept { return nodes_; }

  /// Starts a node that no peer knows yet, replacing any node with this name.
  node& start(const std::string& name, std::uint64_t incarnation_number = 1) {
    node& peer = nodes_[name];
    peer = node{};
    peer.id = make_origin(name, incarnation_number);
    peer.random = std::make_unique<prng>(random_());
    peer.gossip = *replicator::make(settings, peer.id, *peer.random, now_);
    return peer;
  }
  void crash(const std::string& name) { nodes_.erase(name); }

  /// Tells `observer` that `peer` is up.
  void introduce(const std::string& observer, const std::string& peer) {
    node& node = nodes_.at(observer);
    node.gossip->handle_member_up(nodes_.at(peer).id, now_);
    pump(node);
  }
  void join_all() {
    for (auto& [name, node_entry] : nodes_) {
      for (auto& [other, other_entry] : nodes_) {
        if (name != other) introduce(name, other);
      }
    }
  }
  void start_all(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      start(name_of(i));
    }
    join_all();
    run(std::chrono::seconds{1});
  }
  [[nodiscard]] static std::string name_of(std::size_t i) {
    return i < 26 ? std::string(1, static_cast<char>('A' + i)) : fmt::format("N{}", i);
  }
  /// Tells all nodes that this incarnation is removed.
  void forget_everywhere(const origin_id& peer) {
    for (auto& [name, node_entry] : nodes_) {
      if (node_entry.id != peer) {
        node_entry.gossip->forget(peer, now_);
        pump(node_entry);
      }
    }
  }

  void add(const std::string& name, std::string_view key, std::uint64_t incarnation_number = 1) {
    node& node = nodes_.at(name);
    (void)*node.gossip->add(key, entry_for(key, incarnation_number));
    pump(node);
  }
  void remove(const std::string& name, std::string_view key, std::uint64_t incarnation_number = 1) {
    node& node = nodes_.at(name);
    node.gossip->remove(key, entry_for(key, incarnation_number));
    pump(node);
  }
  [[nodiscard]] static entry entry_for(std::string_view key, std::uint64_t incarnation_number) {
    return some_entry(fmt::format("/user/{}", key), incarnation_number);
  }

  /// Sends the messages that the node's `poll_ready` returns, and records its other output. A test must call `pump`
  /// after calling a replicator directly; the other methods of this class do so themselves.
  void pump(node& node) {
    if (node.paused) return;
    ready effects = node.gossip->poll_ready();
    for (change& change : effects.changes) {
      ++node.changes;
      auto item = std::tuple{std::string{change.key.view()}, change.origin, change.entry};
      const bool is_consistent =
          change.vanished ? node.visible_entries.erase(item) == 1 : node.visible_entries.insert(item).second;
      inconsistent = inconsistent || !is_consistent;
    }
    for (outgoing& effect : effects.messages) {
      const bytes content = encode(effect.message);
      node.longest_message = std::max(node.longest_message, content.size());
      for (const origin_id& to : effect.to) {
        ++node.messages_sent;
        node.bytes_sent += content.size();
        if (on_send) on_send(node.id, to, effect.message);
        post(node.id, to, content);
      }
    }
    for (event& event : effects.events) {
      node.events.push_back(std::move(event));
    }
    if (effects.forgotten_self) node.forgotten_self = std::move(effects.forgotten_self);
    if (after_turn) after_turn(node);
  }

  void pause(const std::string& name) { nodes_.at(name).paused = true; }
  void resume(const std::string& name) {
    node& node = nodes_.at(name);
    node.paused = false;
    for (auto& [from, content] : std::exchange(node.backlog, {})) {
      deliver(node, from, content);
    }
  }

  /// Drops all further messages between `a` and `b`.
  void cut(const std::string& a, const std::string& b) { cuts_.insert(std::minmax(a, b)); }
  void heal_all() { cuts_.clear(); }

  /// Hands a message to a node as if it came from `from`.
  void inject(const std::string& to, const origin_id& from, const message& content) {
    deliver(nodes_.at(to), from, encode(content));
  }

  void run(duration period) {
    run_until([] { return false; }, period);
  }
  /// Returns true as soon as `condition` holds, or false after `timeout` of virtual time.
  bool run_until(const std::function<bool()>& condition, duration timeout) {
    const instant end = now_ + timeout;
    while (!condition()) {
      const instant due = next_due();
      if (due > end) {
        now_ = end;
        return condition();
      }
      now_ = std::max(now_, due);
      step();
    }
    return true;
  }
  /// Runs until no message is in flight. Fires no timers, so the periodic anti-entropy does not run.
  void settle() {
    while (!in_flight_.empty()) {
      now_ = std::max(now_, in_flight_.begin()->first.first);
      deliver_next();
    }
  }

  /// The node's visible registrations.
  [[nodiscard]] std::multiset<visible_registration> view(const std::string& name) {
    std::multiset<visible_registration> out;
    replicator& source = gossip(name);
    source.for_each_key([&](const shared_text& key, std::size_t) {
      source.for_each_entry(key.view(), [&](const origin_id& origin, const entry& entry) {
        out.emplace(key.view(), fmt::format("{}", origin), entry.incarnation);
      });
    });
    return out;
  }
  [[nodiscard]] bool has_key(const std::string& name, std::string_view key) {
    return gossip(name).entry_count(key) > 0;
  }
  [[nodiscard]] bool all_see_same_registrations() {
    return std::ranges::all_of(nodes_, [&](const auto& entry) {
      return entry.second.gossip->root_hash() == nodes_.begin()->second.gossip->root_hash() &&
             view(entry.first) == view(nodes_.begin()->first);
    });
  }
  [[nodiscard]] std::size_t event_count(const std::string& name, event_kind kind) {
    return static_cast<std::size_t>(
        std::ranges::count(nodes_.at(name).events, kind, [](const event& event) { return event.kind; }));
  }

  std::function<void(const origin_id& from, const origin_id& to, const message&)> on_send;
  std::function<void(node&)> after_turn;  ///< called at the end of `pump`
  bool inconsistent{false};               ///< a reported change did not fit the node's `visible_entries`
  bool undecodable{false};                ///< a node sent an undecodable message

 private:
  struct packet {
    origin_id from;
    origin_id to;
    bytes content;
  };

  void post(const origin_id& from, const origin_id& to, const bytes& content) {
    if (cuts_.contains(std::minmax(std::string{from.node.view()}, std::string{to.node.view()}))) return;
    const std::uint64_t copies = random_.chance(link_faults.lost_percent, 100)         ? 0
                                 : random_.chance(link_faults.duplicated_percent, 100) ? 2
                                                                                       : 1;
    for (std::uint64_t i = 0; i < copies; ++i) {
      instant due = now_ + duration{static_cast<duration::rep>(
                               1 + random_.below(static_cast<std::uint64_t>(link_faults.delay_max.count())))};
      if (link_faults.in_order) {
        instant& last = last_due_[{from, to}];
        last = due = std::max(due, last);
      }
      in_flight_.emplace(std::pair{due, ++packet_count_}, packet{from, to, content});
    }
  }

  [[nodiscard]] instant next_due() {
    instant out = in_flight_.empty() ? instant_never : in_flight_.begin()->first.first;
    for (auto& [name, node_entry] : nodes_) {
      out = node_entry.paused ? out : std::min(out, node_entry.gossip->next_deadline());
    }
    return out;
  }

  void step() {
    if (!in_flight_.empty() && in_flight_.begin()->first.first <= now_) {
      deliver_next();
      return;
    }
    for (auto& [name, node_entry] : nodes_) {
      if (!node_entry.paused && node_entry.gossip->next_deadline() <= now_) {
        node_entry.gossip->handle_tick(now_);
        pump(node_entry);
      }
    }
  }

  void deliver_next() {
    const packet arrived = std::move(in_flight_.extract(in_flight_.begin()).mapped());
    const auto to = nodes_.find(std::string{arrived.to.node.view()});
    // A message reaches only the incarnation that it was sent to.
    if (to != nodes_.end() && to->second.id == arrived.to) deliver(to->second, arrived.from, arrived.content);
  }

  void deliver(node& to, const origin_id& from, const bytes& content) {
    if (to.paused) {
      to.backlog.emplace_back(from, content);
      return;
    }
    const auto decoded = decode(content);
    if (!decoded) {
      undecodable = true;
      return;
    }
    to.gossip->handle_message(from, *decoded, now_);
    pump(to);
  }

  prng random_;
  instant now_{std::chrono::seconds{1}};
  std::map<std::string, node> nodes_;
  std::set<std::pair<std::string, std::string>> cuts_;
  std::map<std::pair<instant, std::uint64_t>, packet> in_flight_;
  std::map<std::pair<origin_id, origin_id>, instant> last_due_;
  std::uint64_t packet_count_{0};
};

}  // namespace muster::gossip::testing
