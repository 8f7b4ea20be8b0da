#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

/// The cluster's members and their reachability, as reported to the `replicator`. An `origin_id` names one incarnation
/// of a node, and at most one incarnation of a node is a member. The class also lists the *forgotten* incarnations:
/// those that were removed from the cluster and are refused for a time. Takes 16 bytes per member, plus five in an
/// index.
class members {
 public:
  members() = default;
  members(const members&) = delete;
  members& operator=(const members&) = delete;

  /// True for members that are up or unreachable.
  [[nodiscard]] bool contains(const origin_id& origin) const;
  /// The node's current incarnation, if it is a member.
  [[nodiscard]] std::optional<incarnation> incarnation_of(const node_id& node) const;
  [[nodiscard]] bool is_up(const origin_id& origin) const;
  [[nodiscard]] std::size_t up_count() const noexcept { return up_count_; }
  /// The members that are up, in no particular order.
  [[nodiscard]] std::span<const origin_id> up() const noexcept { return {all_.data(), up_count_}; }
  /// Picks up to `count` distinct random members that are up, excluding the two given ones.
  [[nodiscard]] std::vector<origin_id> pick(std::size_t count, prng& random, const origin_id& not_this,
                                            const origin_id& nor_this) const;

  /// Replaces any other incarnation of the node.
  void set_up(const origin_id& origin);
  void set_unreachable(const origin_id& origin);
  void remove(const node_id& node);

  /// Refuses this and earlier incarnations until `until`. Remembers at most `most` nodes and drops the oldest entries.
  void forget(const origin_id& origin, instant now, instant until, std::size_t most);
  [[nodiscard]] bool is_forgotten(const origin_id& origin) const;
  /// The highest refused incarnation of the node. The node needs a higher one to return.
  [[nodiscard]] origin_id forgotten_of(const node_id& node) const;
  void clear_forgotten();
  /// Drops the refusals that have expired.
  void expire(instant now);
  [[nodiscard]] std::size_t forgotten_count() const noexcept { return forgotten_.size(); }
  /// Visits the incarnations that were forgotten after `since` and are still refused.
  void for_each_forgotten(instant since, const std::function<void(const origin_id&)>& visit) const;

 private:
  using place = std::uint32_t;
  static constexpr place none = 0xffff'ffffU;

  struct place_hash {
    using is_transparent = void;
    using is_avalanching = void;
    const members* all;
    std::size_t operator()(const node_id& node) const noexcept { return text_hash{}(node); }
    std::size_t operator()(place at) const noexcept { return (*this)(all->all_[at].node); }
  };
  struct place_equal {
    using is_transparent = void;
    const members* all;
    bool operator()(place left, place right) const noexcept { return left == right; }
    bool operator()(const node_id& left, place right) const noexcept { return left == all->all_[right].node; }
    bool operator()(place left, const node_id& right) const noexcept { return (*this)(right, left); }
  };

  struct refused {
    gossip::incarnation incarnation;
    instant until;
  };
  struct forgotten_entry {
    origin_id origin;
    instant at;
    instant until;
  };

  [[nodiscard]] place place_of(const node_id& node) const;
  void swap_places(place left, place right);
  /// Returns the member's new position.
  place take_from_up(place index);
  void drop_oldest_forgotten();

  std::vector<origin_id> all_;  ///< the members that are up come first
  std::size_t up_count_{0};
  boost::unordered_flat_set<place, place_hash, place_equal> by_node_{0, place_hash{this}, place_equal{this}};
  boost::unordered_flat_map<node_id, refused, text_hash> forgotten_;
  std::deque<forgotten_entry> by_age_;  ///< has stale entries for nodes that were forgotten again
};

}  // namespace muster::gossip
