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
/// those that were removed from the cluster and are refused for a time. A member takes 16 bytes of memory, plus five
/// bytes in an index.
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
  [[nodiscard]] std::span<const origin_id> up() const noexcept { return {members_.data(), up_count_}; }
  /// Picks at most `count` distinct random members that are up, excluding the two given ones.
  [[nodiscard]] std::vector<origin_id> pick(std::size_t count, prng& random, const origin_id& excluded,
                                            const origin_id& also_excluded) const;

  /// Marks the member as up, adding it if necessary. Replaces any other incarnation of the node.
  void mark_up(const origin_id& origin);
  void mark_unreachable(const origin_id& origin);
  void remove(const node_id& node);

  /// Records that `origin` was removed, so that it and earlier incarnations of its node are refused until `until`. If
  /// more than `nodes_max` nodes are recorded, drops the oldest records.
  void forget(const origin_id& origin, instant now, instant until, std::size_t nodes_max);
  [[nodiscard]] bool is_forgotten(const origin_id& origin) const;
  /// Returns the node's highest incarnation that was removed and is still refused. To rejoin, the node needs a higher
  /// one.
  [[nodiscard]] origin_id highest_forgotten(const node_id& node) const;
  void clear_forgotten();
  /// Stops refusing the removed incarnations whose deadline (`until` in `forget`) has passed.
  void expire(instant now);
  [[nodiscard]] std::size_t forgotten_count() const noexcept { return forgotten_.size(); }
  /// Visits the incarnations that were removed from the cluster at or after `since`, and are still refused.
  void for_each_forgotten(instant since, const std::function<void(const origin_id&)>& visit) const;

 private:
  using position = std::uint32_t;
  static constexpr position none = 0xffff'ffffU;

  struct position_hash {
    using is_transparent = void;
    using is_avalanching = void;
    const members* owner;
    std::size_t operator()(const node_id& node) const noexcept { return text_hash{}(node); }
    std::size_t operator()(position index) const noexcept { return (*this)(owner->members_[index].node); }
  };
  struct position_equal {
    using is_transparent = void;
    const members* owner;
    bool operator()(position left, position right) const noexcept { return left == right; }
    bool operator()(const node_id& left, position right) const noexcept { return left == owner->members_[right].node; }
    bool operator()(position left, const node_id& right) const noexcept { return (*this)(right, left); }
  };

  struct refusal_entry {
    gossip::incarnation incarnation;
    instant until;
  };
  struct by_age_entry {
    origin_id origin;
    instant forgotten_at;
    instant until;
  };

  [[nodiscard]] position position_of(const node_id& node) const;
  void swap_positions(position left, position right);
  /// Moves a member that is up to the second part of `members_`, which holds the members that are not up. Returns the
  /// member's position afterwards.
  position remove_from_up(position index);
  void drop_oldest_forgotten();

  std::vector<origin_id> members_;  ///< the members that are up come first
  std::size_t up_count_{0};
  boost::unordered_flat_set<position, position_hash, position_equal> by_node_{0, position_hash{this},
                                                                              position_equal{this}};
  boost::unordered_flat_map<node_id, refusal_entry, text_hash> forgotten_;
  std::deque<by_age_entry> by_age_;  ///< one entry per call of `forget`, oldest first; a node may have several
};

}  // namespace muster::gossip
