#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

#include "muster/gossip/identity.hpp"
#include "muster/gossip/ready.hpp"

namespace muster::gossip {

/// The registrations that have appeared or vanished since the last `take`. An addition and a removal of the same
/// registration cancel out.
class change_set {
 public:
  change_set() = default;
  change_set(const change_set&) = delete;
  change_set& operator=(const change_set&) = delete;

  /// Records a change, or cancels it against a pending opposite change. `hash` is `hash_of` the changed registration.
  void record(change change, std::uint64_t hash);

  /// Returns the changes in the order in which they happened.
  [[nodiscard]] std::vector<change> take();

 private:
  struct pending_change {
    gossip::change change;
    std::uint64_t hash;
    bool cancelled{false};
  };
  /// The key for looking up a change in `index_`, which stores only positions in `pending_`.
  struct probe {
    const gossip::change& change;
    std::uint64_t hash;
  };
  struct position_hash {
    using is_transparent = void;
    const std::vector<pending_change>* changes;
    std::size_t operator()(std::uint32_t position) const noexcept { return (*changes)[position].hash; }
    std::size_t operator()(const probe& lookup_key) const noexcept { return lookup_key.hash; }
  };
  struct position_equal {
    using is_transparent = void;
    const std::vector<pending_change>* changes;
    bool operator()(std::uint32_t left, std::uint32_t right) const noexcept { return left == right; }
    bool operator()(const probe& left, std::uint32_t right) const noexcept;
    bool operator()(std::uint32_t left, const probe& right) const noexcept { return (*this)(right, left); }
  };

  std::vector<pending_change> pending_;
  std::size_t removal_count_{0};
  /// Whether `index_` has been built. It is built only once a change may cancel another. Between two calls of `take`,
  /// there are usually only additions.
  bool is_indexed_{false};
  boost::unordered_flat_set<std::uint32_t, position_hash, position_equal> index_{0, position_hash{&pending_},
                                                                                 position_equal{&pending_}};
};

}  // namespace muster::gossip
