#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/actor_system.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/messaging/node_inbox.hpp"
#include "muster/cluster/options.hpp"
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

/// A node's observers of registrations, its subscribers to membership changes, and its lease holders (the actors that
/// run singletons and entities; see lease_holder.hpp). If the actor system joins a cluster again, its new node takes
/// them over.
struct node_listeners {
  std::vector<std::shared_ptr<registration_observer>> observers;
  std::vector<actor_ref<member_news>> subscribers;
  std::vector<actor_ref<lease_update>> lease_holders;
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

  node_inbox inbox;
  actor_kernel::guarded<std::shared_ptr<const member_snapshot>> members;
  actor_kernel::guarded<link_map> links;
  /// Saved when the node stops, so that the next join can take them over.
  actor_kernel::guarded<node_listeners> listeners;
  /// The object that `try_join` returned. If it still exists when the actor system joins again, `try_join` gives it the
  /// new state and returns it again.
  std::weak_ptr<node> handle;
  /// If this node was forced to leave: how many members the cluster had. If the actor system joins again, its new node
  /// gets this value as `membership::options::former_size`.
  std::atomic<std::size_t> former_size{0};
  std::atomic<bool> is_shutting_down{false};  ///< the actor system has begun its shutdown
  std::atomic<bool> was_asked_to_leave{false};
  std::shared_ptr<cluster::readiness> readiness;    ///< shared with the earlier nodes of this actor system
  std::shared_ptr<cluster::join_guard> join_guard;  ///< null without TLS and without named seeds
  /// The component that serves this member's guests. Null in the `node_state` of a guest or of a `gateway_actor`.
  std::shared_ptr<guests::gateway> gateway;

  std::atomic<std::size_t> registration_count{0};
  std::atomic<std::size_t> own_registration_count{0};

  /// Initialises the fields that are derived from the arguments.
  void configure(const actor_system& system, const options& settings, std::shared_ptr<const inbound_codecs> decoders);
  /// Returns the link to a member, or null. The overload that takes a name matches any incarnation.
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const std::string& name) const;
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const actor_node& member) const;
};

}  // namespace muster::cluster
