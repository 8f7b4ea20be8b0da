#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/members.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/ready.hpp"

namespace muster::cluster {

/// How the registrations that this node sees have changed in one *turn*. In a turn, the node's actor handles a batch of
/// inputs. Apply all the changes before showing the registrations to anyone.
struct registration_update {
  enum class reach : std::uint8_t {
    reachable,
    unreachable,
    /// The node has left or was removed, and none of its registrations remains. If removing them takes several turns,
    /// the node is `unreachable` until then. If it returns, it counts as reachable.
    gone,
  };
  struct reachability {
    actor_node node;
    reach state{reach::reachable};
  };

  /// This node accepts no more registrations.
  struct closing {
    std::string reason;      ///< why registrations are rejected, as a full sentence
    bool is_failure{false};  ///< the node was forced to leave, so its existing registrations are invalid
  };

  /// The changes, in the order in which they happened. They include the removal of departed nodes' registrations.
  std::vector<gossip::change> changes{};
  /// The changes in the reachability of nodes; each node starts as reachable. With `keep_majority`, a silent node is
  /// reported as unreachable only when it has certainly stopped serving, so that no other node takes over its work too
  /// early. But while this node's own `serves` is false, all other members are reported as unreachable.
  std::vector<reachability> nodes{};
  /// With `keep_majority`: whether this node's own registrations are valid; initially true. While this node cannot be
  /// sure of a majority, they are invalid, and `nodes` reports all peers as unreachable.
  std::optional<bool> serves{};
  /// Set when this node continues under a new incarnation. `changes` then removes each of its registrations from the
  /// old incarnation and adds it to the new one. For many registrations that takes several turns.
  std::optional<actor_node> new_identity{};
  std::optional<closing> closed{};
  /// True if this node accepts registrations again after `closed`, because it has joined again. It has none of its own
  /// yet.
  bool reopened{false};
  /// Whether the listings are complete once the changes above are applied. It may repeat the last value.
  std::optional<view_state> view{};
  /// Set only on a guest, which has registrations only for the keys that it follows. Lists the keys whose listings have
  /// become complete (true) or incomplete (false).
  std::map<gossip::shared_text, bool> followed_keys{};

  [[nodiscard]] bool empty() const noexcept {
    return changes.empty() && nodes.empty() && !serves && !new_identity && !closed && !reopened && !view &&
           followed_keys.empty();
  }
};

struct key_count {
  std::string key;
  std::size_t registrations{0};
};

/// Observes the registrations of the cluster. The node's actor calls it, possibly inside another thread's `tell` to a
/// receptionist. So the observer must not block, or take a lock that the caller of `tell` may hold. It must copy any
/// data that it keeps.
class registration_observer {
 public:
  registration_observer() = default;
  registration_observer(const registration_observer&) = delete;
  registration_observer& operator=(const registration_observer&) = delete;
  virtual ~registration_observer() = default;

  virtual void handle_update(const registration_update& update) = 0;
};

/// Reads the cluster's registrations and changes this node's own. Use it only inside the node's actor: in a function
/// passed to `node::post`, or in `registration_observer::handle_update`.
///
/// A change is visible through this object immediately. Other nodes and the observers are notified at the end of the
/// turn.
class registrations {
 public:
  registrations() = default;
  registrations(const registrations&) = delete;
  registrations& operator=(const registrations&) = delete;
  virtual ~registrations() = default;

  [[nodiscard]] virtual actor_node self() const = 0;
  /// `add` and `remove` change this node's registrations, like those of `gossip::replicator`. Both work before the node
  /// has joined. Once it is leaving, `add` fails with `unavailable`.
  [[nodiscard]] virtual result<bool> add(const gossip::shared_text& key, const gossip::entry& entry) = 0;
  [[nodiscard]] result<bool> add(std::string_view key, const gossip::entry& entry) {
    return add(gossip::shared_text{key}, entry);
  }
  virtual bool remove(const gossip::shared_text& key, const gossip::entry& entry) = 0;
  bool remove(std::string_view key, const gossip::entry& entry) { return remove(gossip::shared_text{key}, entry); }
  /// Removes this node's registrations, oldest first, over several turns if necessary. Meanwhile the node defers the
  /// functions passed to `node::post`, so that it does not remove the registrations that they add.
  virtual void withdraw_own() = 0;

  virtual void for_each_entry(
      std::string_view key,
      const std::function<void(const gossip::origin_id& origin, const gossip::entry& entry)>& visit) const = 0;
  virtual void for_each_own(
      const std::function<void(const gossip::shared_text& key, const gossip::entry& entry)>& visit) const = 0;
  [[nodiscard]] virtual bool is_reachable(const actor_node& node) const = 0;

  /// Adds an observer. At the end of this turn it gets all visible registrations, and from then on every change.
  virtual void observe(std::shared_ptr<registration_observer> observer) = 0;
  virtual void stop_observing(const registration_observer& observer) = 0;
};

}  // namespace muster::cluster
