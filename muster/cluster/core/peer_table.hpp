#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "muster/actor/actor_address.hpp"
#include "muster/base/instant.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/membership/member.hpp"

namespace muster::cluster {

/// A peer's identity in three forms: for the membership protocol, for actors, and for the gossip protocol. Immutable,
/// but its reference count is not thread-safe.
struct known_node : boost::intrusive_ref_counter<known_node, boost::thread_unsafe_counter> {
  known_node(membership::member_ptr as_member, actor_node as_actor_node, gossip::origin_id as_origin)
      : member{std::move(as_member)}, node{std::move(as_actor_node)}, origin{std::move(as_origin)} {}

  membership::member_ptr member;
  actor_node node;
  gossip::origin_id origin;

  [[nodiscard]] const std::string& address() const noexcept { return member->address; }
};
using known_node_ptr = boost::intrusive_ptr<const known_node>;

/// Lets the nodes of a large simulation share `known_node` objects, like `membership::member_pool`. Not thread-safe.
class known_node_pool {
 public:
  [[nodiscard]] known_node_ptr share(const membership::member_ptr& member);

 private:
  std::unordered_map<const membership::member*, known_node_ptr> nodes_;  // the value keeps the member alive
  std::size_t prune_at_size_{1024};
};

[[nodiscard]] known_node_ptr make_known_node(const membership::member_ptr& member);

/// The other members of the cluster, by name. Each peer takes a 9-byte slot in a hash set. Only unreachable and stale
/// peers (see `is_stale`) need more room in the table. Internal to this folder.
class peer_table {
 public:
  [[nodiscard]] const known_node* find(std::string_view name) const;
  /// Returns the peer with this name and exactly this incarnation, or null.
  [[nodiscard]] const known_node* find(const actor_node& node) const;
  [[nodiscard]] std::size_t size() const noexcept { return peers_.size(); }
  [[nodiscard]] bool empty() const noexcept { return peers_.empty(); }

  /// Adds a reachable peer. Its name must not be in the table.
  void add(known_node_ptr peer);
  /// Removes and returns the peer.
  known_node_ptr take(std::string_view name);
  /// Returns an arbitrary peer. The table must not be empty.
  [[nodiscard]] const known_node& any() const { return **peers_.begin(); }

  [[nodiscard]] bool is_reachable(std::string_view name) const { return !unreachable_.contains(name); }
  void set_reachable(std::string_view name, bool is_reachable);

  /// A peer is *stale* if this node knew it before rejoining the cluster, and has not met it since. At the peer's
  /// deadline, `node_core` marks it as unreachable and sets a second deadline, at which it removes the peer.
  [[nodiscard]] bool is_stale(std::string_view name) const { return stale_until_.contains(name); }
  void set_stale(std::string_view name, instant deadline) {
    stale_until_.insert_or_assign(std::string{name}, deadline);
  }
  void clear_stale(std::string_view name);
  /// The earliest deadline of a stale peer, or `instant_never`.
  [[nodiscard]] instant next_stale_deadline() const;
  /// The names of the stale peers whose deadline has passed.
  [[nodiscard]] std::vector<std::string> overdue_stale(instant now) const;

  /// Visits all peers. The order is unspecified, but the same in every run.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const known_node_ptr& peer : peers_) visit(*peer);
  }

 private:
  struct by_name_hash {
    using is_transparent = void;
    using is_avalanching = void;
    std::size_t operator()(std::string_view name) const noexcept {
      return static_cast<std::size_t>(membership::text_key(name));
    }
    std::size_t operator()(const known_node_ptr& peer) const noexcept { return (*this)(peer->node.name); }
  };
  struct by_name_equal {
    using is_transparent = void;
    bool operator()(std::string_view left, const known_node_ptr& right) const noexcept {
      return left == right->node.name;
    }
    bool operator()(const known_node_ptr& left, std::string_view right) const noexcept {
      return left->node.name == right;
    }
    bool operator()(const known_node_ptr& left, const known_node_ptr& right) const noexcept {
      return left->node.name == right->node.name;
    }
  };

  boost::unordered_flat_set<known_node_ptr, by_name_hash, by_name_equal> peers_;
  std::set<std::string, std::less<>> unreachable_;
  std::map<std::string, instant, std::less<>> stale_until_;
};

}  // namespace muster::cluster
