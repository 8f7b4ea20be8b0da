#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "muster/cluster/core/ready.hpp"

namespace muster::sim::peers {

/// Unique within one simulation.
using watch_number = std::uint64_t;

/// The simulated actors of one process. Some exist to be watched: when one of these stops, a new actor takes its path.
/// The others are watchers, one for each watch; this class collects the `terminated` messages that they get.
class actors {
 public:
  explicit actors(std::size_t watchable_count);

  // --- watchable actors ---

  [[nodiscard]] std::size_t watchable_count() const noexcept { return incarnations_.size(); }
  /// The actor that currently has the path of watchable actor number `index`.
  [[nodiscard]] cluster::actor_key current(std::size_t index) const;
  /// Stops the actor and returns its key.
  cluster::actor_key stop(std::size_t index);

  /// Starts or stops watching a local actor for the cluster node. Returns true if the request starts a watch and the
  /// actor has already stopped.
  [[nodiscard]] bool set_watch(const cluster::local_watch& request);
  [[nodiscard]] bool is_watched(const cluster::actor_key& key) const { return watched_.contains(key); }
  /// Removes the cluster node's watch on this actor. Returns false if there was no such watch.
  [[nodiscard]] bool take_watch(const cluster::actor_key& key) { return watched_.erase(key) != 0; }

  // --- watchers ---

  [[nodiscard]] death_watch begin_watch(watch_number number, const actor_address& target);
  void forget(watch_number number) { watches_.erase(number); }
  [[nodiscard]] const std::map<watch_number, death_watch>& watches() const noexcept { return watches_; }
  /// The watches that got `terminated` since the last call. A watch that got it twice appears twice.
  [[nodiscard]] std::vector<watch_number> take_terminated();

 private:
  std::vector<std::uint64_t> incarnations_;  ///< the current incarnation of each watchable actor
  std::set<cluster::actor_key> watched_;
  std::map<watch_number, death_watch> watches_;
  std::shared_ptr<std::vector<watch_number>> terminated_;
};

}  // namespace muster::sim::peers
