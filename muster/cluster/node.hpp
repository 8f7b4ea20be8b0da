#pragma once

#include <cstdint>
#include <functional>
#include <future>  // tidy: allow, because a calling thread may wait for the result of a posted function
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/any_duration.hpp"
#include "muster/base/arbiter.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/options.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster {

class inbound_codecs;
class join_guard;
class node_core;
class readiness;
class registrations;
struct attachment;
struct node_state;
struct lease_holder_metrics;
struct lease_update;

/// A thread-safe handle to an actor system's node in a cluster. The node itself is the actor /system/cluster/node.
/// The node ends when it leaves the cluster or the system stops. If the system joins again after a leave, the same
/// handle refers to the new node. Subscriptions to `member_news` stay in effect, and so do observers of registrations.
class node {
 public:
  explicit node(std::shared_ptr<node_state> state);

  /// This node's current name and incarnation. The incarnation changes if the node is removed and rejoins.
  [[nodiscard]] actor_node self() const;
  /// Whether both handles refer to the same node.
  [[nodiscard]] bool is_same(const node& other) const { return state() == other.state(); }
  /// Whether this node is a guest, which calls a cluster's actors without being a member. See `options::guest`.
  [[nodiscard]] bool is_guest() const;
  /// The address at which other nodes reach this one. A guest has none.
  [[nodiscard]] const std::string& address() const noexcept;
  [[nodiscard]] std::shared_ptr<const member_snapshot> members() const;
  /// Sends `subscriber` the current members and then each change, until it stops or is unsubscribed.
  void subscribe(actor_ref<member_news> subscriber) const;
  void unsubscribe(const actor_ref<member_news>& subscriber) const;

  /// Adds a *lease holder*, an actor that runs singletons or entities (see lease_holder.hpp). The lease holder must
  /// live until the system stops. If `metrics` is set, `metrics` calls it to get the lease holder's metrics.
  void add_lease_holder(actor_ref<lease_update> lease_holder, std::function<lease_holder_metrics()> metrics = {}) const;

  /// Returns why the node is not ready, as a phrase such as "it is leaving", or an empty string if it is ready. A ready
  /// node has joined, has a majority if it needs one, has the other members' registrations, has reached its arbiter (if
  /// any) at least once, and has not begun to leave. See also `set_ready`.
  [[nodiscard]] std::string_view why_not_ready() const;
  /// If a certificate keeps this node from joining, returns a text that names the node at fault and the remedy.
  /// Otherwise returns an empty string.
  [[nodiscard]] std::string join_obstacle() const;
  /// Declares that the program has finished starting. With `options::holds_readiness`, the node is not ready before
  /// this call.
  void set_ready() const;
  /// Internal: the conditions that this node must meet before it is ready.
  [[nodiscard]] cluster::readiness& readiness() const;
  /// Internal: subscribes a guest to the registrations under this key.
  void follow(const gossip::shared_text& key) const;
  /// Internal: returns the receptionist keys that begin with `prefix`, unsorted. The future fails with `broken_promise`
  /// if the node ends first.
  [[nodiscard]] std::future<std::vector<key_count>> keys(std::string prefix) const;
  /// This node's metrics in Prometheus' text format (docs/guide/clusters.md). The call does not wait for any
  /// actor.
  [[nodiscard]] std::string metrics() const;

  /// Leaves gracefully. The node hands over its singletons and entities, withdraws its registrations and keeps handling
  /// messages until peers stop sending (for at most `options::drain_timeout`). It then announces the leave (for at most
  /// `membership::options::leave_timeout`) and calls `when_left` from the node's actor. If the node has already ended,
  /// `when_left` is called immediately. The system's other actors keep running.
  void leave(std::function<void()> when_left = {}) const;

  /// Runs a function inside the node's actor, where it may read, change and observe registrations. The function must
  /// not block. The future holds any exception from the function (which is also logged), or a `refused` exception if
  /// the node has ended. It fails with `broken_promise` if the node ends while the function is still queued. You may
  /// ignore the future; never wait for it inside an actor.
  std::future<void> post(std::function<void(registrations&)> callback) const;
  /// Runs a function inside the node's actor, with read access to the `node_core`. On a guest, which has no core, the
  /// future fails.
  std::future<void> inspect(std::function<void(const node_core&)> callback) const;
  /// The gossip options, which include the limits on registrations.
  [[nodiscard]] const gossip::options& bounds() const noexcept;
  /// How often this node compares its registrations with those of a random member.
  [[nodiscard]] duration gossip_interval() const noexcept;
  /// Changes the gossip interval. The change takes effect when the node's actor next runs. Fails with
  /// `invalid_argument` if `wanted` is out of bounds. If the node joined with an interval other than the default, that
  /// interval is fixed: any other fails with `conflict`.
  [[nodiscard]] result<void> set_gossip_interval(any_duration wanted) const;

 private:
  friend class registrar;
  /// Runs a function that changes registrations inside the node's actor. Unlike with `post`, `callback` may run on the
  /// caller's thread, so it must not call user code.
  void change(std::function<void(registrations&)> callback) const;

  friend result<std::shared_ptr<node>> start_node(actor_system& system, options options, attachment dependencies,
                                                  duration delay, bool is_rejoin);
  [[nodiscard]] std::shared_ptr<node_state> state() const;
  void set_state(std::shared_ptr<node_state> state);

  /// One `node_state` for each time that the actor system has joined; the last is the current one. Earlier states are
  /// kept because callers may hold references into them.
  actor_kernel::guarded<std::vector<std::shared_ptr<node_state>>> states_;
  mutable actor_kernel::guarded<std::vector<std::function<lease_holder_metrics()>>> metric_sources_;
};

/// The dependencies of a node, besides its options.
struct attachment {
  std::shared_ptr<transport> over{};               ///< the transport over which the node talks to its peers
  std::shared_ptr<const inbound_codecs> codecs{};  ///< if null, this node's actors accept no remote messages
  /// The current wall-clock time and a random seed. The node makes its incarnation numbers from them.
  std::uint64_t wall_clock_ms{0};
  std::uint64_t seed{0};
  /// Creates a new transport for each rejoin. Required for `options::rejoin`.
  std::function<result<std::shared_ptr<transport>>()> make_transport{};
  /// Access to the arbiter, whose record decides which nodes run singletons and entities. May be null.
  std::shared_ptr<muster::arbiter::port> arbiter{};
  /// The transports report their TLS handshakes to this guard; null without TLS.
  std::shared_ptr<cluster::join_guard> join_guard{};
};

/// Makes the system a node of a cluster and starts joining. Sets the system's node name and incarnation, and lets its
/// actors send to other nodes. A system may join again after its node has ended, under the same name.
///
/// Does not wait for the cluster. Registrations and members can be used immediately, and `member_news` reports when the
/// cluster is found. Fails with `invalid_argument` for bad options, or with the transport's error.
[[nodiscard]] result<std::shared_ptr<node>> try_join(actor_system& system, options options, attachment dependencies);
/// Like `try_join`, but throws `refused`.
[[nodiscard]] std::shared_ptr<node> join(actor_system& system, options options, attachment dependencies);

}  // namespace muster::cluster
