#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/guarded.hpp"
#include "muster/actor/mount.hpp"
#include "muster/cluster/tenant.hpp"
#include "muster/placement/local_actors.hpp"
#include "muster/placement/ownership.hpp"

namespace muster::placement {

/// Routes the messages that this node has for one singleton or for one kind of entities. Each actor has a *key*, and
/// keys are hashed into *slots*, which are assigned to nodes (slots.hpp). A message goes to the local actor for its
/// key, or to the node that owns the key's slot. If neither can take the message yet, it waits in a bounded queue.
/// Routing happens on the sender's thread, with no actor in between. Messages from other nodes also arrive here,
/// because the actor system asks this `mount` to resolve paths such as `/system/entities/NAME/KEY`.
///
/// A *region* manages the singleton, or the kind of entities, on this node. Its `region_actor` tells the dispatcher
/// which slots are local and which nodes own the others.
///
/// A message is routed and sent under one lock. So when `set_routes` returns, no message can take an old route any
/// more. No user code runs under that lock, not even the destructor of a message.
class dispatcher final : public actor_kernel::mount, public std::enable_shared_from_this<dispatcher> {
 public:
  explicit dispatcher(region_setup fixed_setup) : setup_{std::move(fixed_setup)} {}

  // --- from any thread ---

  [[nodiscard]] const region_setup& setup() const noexcept { return setup_; }
  /// Returns a `key_endpoint`, which is what an `actor_ref` to the key's actor points to. Returns null if the key is
  /// empty or longer than `key_bytes_max`. For a singleton, only `singleton_key` is valid.
  [[nodiscard]] actor_kernel::endpoint_ptr find(std::string_view key) override;
  /// Routes a type-erased message. If a local actor or the queue takes the message, `item` becomes null. If the message
  /// is refused, or its bytes are sent to another node at once, the caller still owns `item`.
  [[nodiscard]] actor_kernel::tell_outcome send(key_endpoint& to, erased_message_ptr& item);
  [[nodiscard]] std::optional<actor_node> node_of(std::string_view key) const;
  [[nodiscard]] std::size_t actor_count() const;
  [[nodiscard]] std::size_t waiting_count() const;
  [[nodiscard]] bool has_room(const key_endpoint& to) const;
  /// The actor of this node whose mailbox takes the key's messages now, or null.
  [[nodiscard]] actor_kernel::endpoint_ptr local_actor(const key_endpoint& to) const;
  [[nodiscard]] cluster::tenant_figures figures() const;

  // --- from `region_actor` only ---

  /// Prepares to run actors on this node. `factory` creates them, and `region` is told when one has ended.
  void host(actor_factory factory, actor_ref<actor_ended> region);
  /// Sets the lease (the time-limited right to run) for actors that start from now on. Also forgets which slots are
  /// local, so messages for those slots wait in the queue until the next `set_routes`.
  void set_lease(std::shared_ptr<const actor_kernel::lease> lease);
  void set_routes(const slot_set& local, remote_slots remote);
  /// Asks the actors of `slots` to stop, and returns those of `slots` that have no actor left.
  [[nodiscard]] slot_set vacate(const slot_set& slots);
  /// Returns the new actor, or null if the singleton already runs or may not run on this node.
  [[nodiscard]] any_ref start_singleton();
  /// Returns true if the actor has failed at its start.
  bool handle_ended(const actor_ended& notice);
  void stop_idle();
  /// Sends the waiting messages that have a route now, and turns those that have waited too long into dead letters.
  void flush();
  /// Stops the local actors and refuses later messages. Waiting messages that still have no route become dead letters.
  void close();

 private:
  struct waiting_message {
    boost::intrusive_ptr<key_endpoint> to;
    erased_message_ptr item;
    bytes encoded;  ///< `item` as bytes, for another node; its size counts towards `waiting_bytes`
    instant deadline;
    bool was_local{false};                        ///< its slot was on this node when the message was queued
    std::optional<dead_letter_reason> refusal{};  ///< set if it has left the queue without being sent
  };
  using message_queue = std::list<waiting_message>;

  struct state {
    slot_set local;
    /// Slots that are moving to another node and accept no new messages here. Messages that were queued while the slot
    /// was local are still delivered here. If they were forwarded to the next owner, later messages could overtake
    /// them.
    slot_set vacating;
    remote_slots remote;
    std::unique_ptr<local_actors> actors;  ///< null before `host` and after `close`
    std::map<std::string, message_queue, std::less<>> waiting;
    std::size_t waiting_count{0};
    std::size_t waiting_bytes{0};
    std::uint64_t slots_gained{0};
    std::uint64_t slots_lost{0};
    bool is_closed{false};

    [[nodiscard]] const actor_node* remote_owner(std::size_t slot) const;
  };

  [[nodiscard]] bool can_wait(const state& locked, std::string_view key, std::size_t size_bytes) const;
  /// Returns nullopt if the message has to wait.
  [[nodiscard]] std::optional<actor_kernel::tell_outcome> try_send(state& locked, const key_endpoint& to,
                                                                   erased_message_ptr& item, byte_view encoded) const;
  /// Sends or expires messages from the front of `queue`, until one has to wait. Moves them to `finished`.
  void flush_queue(state& locked, message_queue& queue, message_queue& finished) const;

  const region_setup setup_;
  actor_kernel::guarded<state> state_;
};

}  // namespace muster::placement
