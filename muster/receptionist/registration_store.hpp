#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/ready.hpp"

namespace muster::receptionist {

/// A local registration that `registration_store::add` accepted, but that the cluster node then refused because of a
/// limit.
struct late_refusal {
  gossip::registration registration;
  std::string reason;  ///< an error text that names the limit
};

/// One batch of changes that a store reports to the receptionist.
struct store_update {
  static constexpr bool skips_dead_letter = true;  ///< no dead letter results if the receptionist has stopped
  static constexpr bool may_run_inline = true;     ///< the receptionist may handle it on the sender's thread

  /// The receptionist ignores the changes of this node's own registrations, and `new_identity`. After `reopened`, it
  /// calls `forget_own` and adds its registrations again.
  cluster::registration_update registrations{};
  /// Local registrations that the cluster node refused after `add` had accepted them. The receptionist withdraws them
  /// and logs an error. It sends no `register_refused`, because it may already have answered `registered`.
  std::vector<late_refusal> refused{};
};

/// The interface to the registrations of all nodes. The receptionist adds and removes local registrations, and hears
/// about remote ones. The implementations are `local_store` and `cluster_store`.
///
/// `try_start` calls some functions, such as `is_same` and `gossip_interval`, on its caller's thread. Unless a function
/// allows any thread, all other calls come from the receptionist's actor, one at a time. That actor may run inside a
/// user's `tell`, so an implementation must not block, or take a lock that the caller of `tell` may hold.
class registration_store {
 public:
  registration_store() = default;
  registration_store(const registration_store&) = delete;
  registration_store& operator=(const registration_store&) = delete;
  virtual ~registration_store() = default;

  /// This node's name. The receptionist ignores any reported change that comes from this node, because the receptionist
  /// itself made that change.
  [[nodiscard]] virtual gossip::node_id self() const = 0;
  /// True if other nodes see the registrations.
  [[nodiscard]] virtual bool is_shared() const noexcept = 0;
  /// True if both stores belong to the same node.
  [[nodiscard]] virtual bool is_same(const registration_store& other) const noexcept { return this == &other; }

  /// How often nodes compare their registrations.
  [[nodiscard]] virtual duration gossip_interval() const { return std::chrono::seconds{1}; }
  /// Changes the gossip interval. Call it only before `attach`. Fails with `invalid_argument` if the interval is out of
  /// bounds, or with `conflict` if the node was configured with another interval.
  [[nodiscard]] virtual result<void> set_gossip_interval(duration) { return {}; }

  /// Calls `on_update` with the current state, then with each batch of changes, in order. Calls come from any thread,
  /// but never from inside `attach`. A call that has already begun may finish after `detach`.
  virtual void attach(std::function<void(store_update)> on_update) = 0;
  /// Stops the calls of `on_update` and withdraws all local registrations.
  virtual void detach() = 0;

  /// Adds a new local registration, which the next `commit` sends to other nodes. It can fail with `limit_exceeded` or
  /// `invalid_argument`, and then changes nothing. Some limits are checked only later, by the `cluster::node`. A
  /// registration that exceeds one of those is reported in `store_update::refused`.
  [[nodiscard]] virtual result<void> add(const gossip::shared_text& key, const gossip::entry& entry) = 0;
  /// Removes a local registration that `add` accepted. Does nothing if the cluster node has since refused it because of
  /// a limit.
  virtual void remove(const gossip::shared_text& key, const gossip::entry& entry) = 0;
  /// True if the store accepts registrations now. It can become true before `registration_update::reopened` arrives.
  [[nodiscard]] virtual bool is_open() const { return true; }
  /// `is_guest` is true if this node uses a cluster without being a member. A guest cannot register actors, and learns
  /// a key's registrations only after a call of `follow`. Any thread may call these two functions.
  [[nodiscard]] virtual bool is_guest() const { return false; }
  virtual void follow(const gossip::shared_text& /*key*/) const {}
  /// Returns whether the listings start out complete. That state holds until a `store_update` changes it. It is
  /// called once, before `attach`.
  [[nodiscard]] virtual cluster::view_state begin_view() { return cluster::view_state::complete; }
  /// Called when the receptionist has published complete listings.
  virtual void handle_complete_view() {}
  /// Explains why the listings are not complete, as a phrase for an error message. Any thread may call it.
  [[nodiscard]] virtual std::string why_incomplete() const { return {}; }
  /// Forgets the local registrations, so that the receptionist can add them again (see
  /// `registration_update::reopened`).
  virtual void forget_own() {}
  /// Sends the additions and removals made since the last call. The receptionist calls it before it notifies local
  /// actors.
  virtual void commit() = 0;
};

}  // namespace muster::receptionist
