#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/gossip/identity.hpp"

namespace muster::cluster {

/// Changes a cluster node's own registrations from outside the actor that runs the node. Not thread-safe. The caller
/// must remember what it has registered. `add` checks the limits per node immediately, so the caller need not wait for
/// the node. The node's actor checks the cluster-wide limits later, in the order of the changes.
class registrar {
 public:
  /// The node's actor calls this for a registration that it has refused. If a thread calls `tell` on a receptionist,
  /// the receptionist and then the node's actor may run inside that `tell` (see `spawn_options::is_brief`). So the
  /// callback must not take a lock that the caller of `tell` may hold.
  using refusal_handler = std::function<void(const gossip::registration& registration, const error& reason)>;

  explicit registrar(std::shared_ptr<node> node, refusal_handler on_refused = {})
      : node_{std::move(node)}, on_refused_{std::make_shared<const refusal_handler>(std::move(on_refused))} {}

  /// Adds a registration, which must not exist yet. Fails with `limit_exceeded` or `invalid_argument`, and then changes
  /// nothing.
  [[nodiscard]] result<void> add(const gossip::shared_text& key, const gossip::entry& entry);
  /// Removes a registration that was passed to `add`. It is harmless to remove one that the node has refused.
  void remove(const gossip::shared_text& key, const gossip::entry& entry);
  /// Forgets all registrations and pending changes. Call it when the node has joined again, and so has no
  /// registrations.
  void reset() {
    // Use a new counter, because the node's actor may still change the old one while it applies earlier `commit` calls.
    count_ = std::make_shared<std::atomic<std::int64_t>>(0);
    pending_.clear();
  }
  /// Sends the pending changes to the node, which pushes them to its peers in batches.
  void commit();

 private:
  struct step {
    gossip::registration registration;
    bool is_removal{false};
  };

  void commit_piece(std::vector<step> piece);

  std::shared_ptr<node> node_;
  std::shared_ptr<const refusal_handler> on_refused_;
  /// The number of registrations. The node's actor subtracts those that it refuses.
  std::shared_ptr<std::atomic<std::int64_t>> count_{std::make_shared<std::atomic<std::int64_t>>(0)};
  std::vector<step> pending_;
};

}  // namespace muster::cluster
