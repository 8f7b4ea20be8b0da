#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/actor_system.hpp"
#include "muster/actor/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/node_messages.hpp"
#include "muster/cluster/options.hpp"
#include "muster/cluster/pending_callback.hpp"
#include "muster/cluster/readiness.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/gossip/options.hpp"

namespace muster::cluster {

class inbound_codecs;
class join_guard;
class node;
namespace guests {
class gateway;
}

/// A node's observers of registrations, its subscribers to membership changes, and its tenants (the actors that run
/// singletons and entities; see tenant.hpp). If the actor system joins a cluster again, its new node takes them over.
struct node_listeners {
  std::vector<std::shared_ptr<registration_observer>> observers;
  std::vector<actor_ref<member_news>> subscribers;
  std::vector<actor_ref<tenant_news>> tenants;
};

/// The state that a node shares with other threads. Internal to this folder.
struct node_state {
  using link_map = std::unordered_map<std::string, std::shared_ptr<peer_link>>;  ///< keyed by the member's name

  std::string address;
  /// The node's transport. Only the node's actor may use this pointer, which is reset when the actor system joins
  /// again.
  std::shared_ptr<cluster::transport> transport;
  std::weak_ptr<cluster::transport> shared_transport;  ///< `transport`, for use from any thread
  std::weak_ptr<actor_kernel::kernel_state> kernel;
  std::shared_ptr<const inbound_codecs> codecs;   ///< may be null
  gossip::options gossip_options;                 ///< the gossip options at the time of joining
  std::atomic<duration::rep> gossip_interval{0};  ///< the current interval
  duration gossip_interval_max{0};                ///< the limit for `node::set_gossip_interval`
  std::size_t frame_bytes_max{0};
  std::size_t waiting_bytes_max{0};  ///< limits the outgoing messages for one member
  std::size_t arrived_bytes_max{0};  ///< limits the incoming frames (`arrived_bytes` and `urgent` together)

  /// Inputs that bypass the mailbox, in arrival order. `has_urgent` is set when one is added.
  struct urgent_inputs {
    std::vector<node_input::urgent> inputs;
    std::size_t bytes{0};
  };
  actor_kernel::guarded<urgent_inputs> urgent;
  std::atomic<bool> has_urgent{false};
  /// A membership frame up to this size bypasses the mailbox. Larger ones only transfer the list of members, and can
  /// wait.
  std::size_t urgent_frame_bytes_max{0};

  actor_kernel::guarded<actor_ref<node_message>> actor;  ///< null before the node has begun and after it has stopped
  actor_kernel::guarded<std::shared_ptr<const member_snapshot>> members;
  actor_kernel::guarded<link_map> links;
  /// Saved when the node stops, so that the next join can take them over.
  actor_kernel::guarded<node_listeners> listeners;
  /// The object that `try_join` returned. If it still exists when the actor system joins again, `try_join` gives it the
  /// new state and returns it again.
  std::weak_ptr<node> handle;
  /// The size of the incoming frames that wait in the mailbox of the node's actor.
  const std::shared_ptr<std::atomic<std::size_t>> arrived_bytes{std::make_shared<std::atomic<std::size_t>>(0)};
  /// If this node was forced to leave: how many members the cluster had. If the actor system joins again, its new node
  /// gets this value as `membership::options::former_size`.
  std::atomic<std::size_t> former_size{0};
  std::atomic<bool> is_shutting_down{false};  ///< the actor system has begun its shutdown
  std::atomic<bool> was_asked_to_leave{false};
  std::shared_ptr<cluster::readiness> readiness;    ///< shared with the earlier nodes of this actor system
  std::shared_ptr<cluster::join_guard> join_guard;  ///< null without TLS and without named seeds
  /// The component that serves this member's guests. Null in the `node_state` of a guest or of a `gateway_actor`.
  std::shared_ptr<guests::gateway> gateway;

  struct figures {
    std::atomic<std::size_t> registrations{0};
    std::atomic<std::size_t> own_registrations{0};
    /// The incoming frames that were dropped for lack of room since this count was last logged.
    std::atomic<std::uint64_t> dropped_frames{0};
  };
  figures counts;

  /// Initialises the fields that are derived from the arguments.
  void configure(const actor_system& system, const options& settings, std::shared_ptr<const inbound_codecs> decoders);
  /// Returns the link to a member, or null. The overload that takes a name matches any incarnation.
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const std::string& name) const;
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const actor_node& member) const;

  /// Queues an input ahead of the mailbox and wakes the node. Returns false if there is no room.
  bool tell_urgent(node_input::urgent&& input, std::size_t size_bytes);
  [[nodiscard]] std::vector<node_input::urgent> take_urgent();

  /// Sends a message to the node's actor. Returns false if that actor is not running.
  bool tell(node_message&& message) const {
    const auto to = actor.with([](const auto& ref) { return ref; });
    if (!to) return false;
    return to.try_tell(std::move(message)).has_value();
  }

  /// Sends the node's actor an `Input` that carries `callback`. The callback runs even if the actor has stopped, or
  /// stops with the message still in its mailbox.
  template <typename Input>
  void tell_with_callback(std::function<void()> callback) const {
    const auto pending = std::make_shared<pending_callback>(std::move(callback));
    if (!tell(Input{[pending] { pending->run(); }})) pending->run();
  }
};

}  // namespace muster::cluster
