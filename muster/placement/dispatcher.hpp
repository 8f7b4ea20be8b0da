#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/mount.hpp"
#include "muster/cluster/lease_holder.hpp"
#include "muster/placement/local_actors.hpp"
#include "muster/placement/routes.hpp"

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
/// The messages for a `pinned_key` wait too, except for the asks that its actor needs to finish its work. Such an ask
/// overtakes other senders' messages, but its own sender's earlier messages are delivered first. The messages that the
/// actor leaves unhandled are its *backlog*. The backlog is sent to the next owner while the key is still pinned, and
/// is delivered before all waiting messages (backlogs.cpp).
///
/// A message is routed and sent under one lock. So when `set_routes` returns, no message can take an old route any
/// more. No user code runs under that lock, not even the destructor of a message.
class dispatcher final : public actor_kernel::mount, public std::enable_shared_from_this<dispatcher> {
 public:
  /// Which requests this node rejects while it is leaving the cluster and knows no other host.
  enum class refusal : std::uint8_t {
    none,
    outsiders,   ///< reject requests from outside any actor, so that the actors can become idle
    unroutable,  ///< also reject requests that would have to wait for a host
  };

  explicit dispatcher(region_setup fixed_setup) : setup_{std::move(fixed_setup)} {}

  // --- from any thread ---

  [[nodiscard]] const region_setup& setup() const noexcept { return setup_; }
  /// Returns a `key_target`, which is what an `actor_ref` to the key's actor points to. Returns null if the key is
  /// empty or longer than `key_bytes_max`. For a singleton, only `singleton_key` is valid.
  [[nodiscard]] actor_kernel::ref_target_ptr find(std::string_view key) override;
  /// Routes a type-erased message. If a local actor or the queue takes the message, `item` becomes null. If the message
  /// is refused, or its bytes are sent to another node at once, the caller still owns `item`.
  [[nodiscard]] actor_kernel::tell_outcome send(key_target& to, erased_message_ptr& item);
  /// The fast path for remote keys. Returns true if the message was sent to the node that owns the key's slot.
  [[nodiscard]] bool try_send_away(std::string_view key, erased_message& item);
  /// Gives the message to the key's local actor, which owns it if the outcome is `accepted`. Returns nullopt if it must
  /// go through `send`.
  [[nodiscard]] std::optional<actor_kernel::tell_outcome> try_deliver(const key_target& to,
                                                                      actor_kernel::undecoded_message& item);
  [[nodiscard]] std::optional<actor_node> node_of(std::string_view key) const;
  [[nodiscard]] std::size_t actor_count() const;
  [[nodiscard]] std::size_t waiting_count() const;
  /// Returns the numbers of this node's unanswered asks that have already been sent to a key that satisfies `matches`.
  /// `matches` runs under the dispatcher's lock.
  [[nodiscard]] std::vector<std::uint64_t> sent_asks(
      const std::function<bool(const route_table&, key_hash)>& matches) const;
  /// Says what a sender to the key must wait for: a mailbox, a link, or the messages or the handoff that delay it here.
  [[nodiscard]] std::optional<actor_kernel::wait_key> backpressure(const key_target& to) const;
  /// The actor of this node whose mailbox takes the key's messages now, or null.
  [[nodiscard]] actor_kernel::ref_target_ptr local_actor(const key_target& to) const;
  [[nodiscard]] cluster::lease_holder_metrics metrics() const;

  // --- for the messages of guests (guest_queues.cpp) ---

  /// Holds a guest's request for more flow control credit (a *mark*) until the messages that are now waiting for this
  /// key have left the queue. Then it destroys the mark, which grants the credit.
  void queue_mark(std::string_view key, std::unique_ptr<actor_kernel::envelope> mark);
  /// Sends the guests' messages at the front of one key's queue, if possible. They are already encoded, so no user code
  /// runs.
  void flush_key(std::string_view key);
  /// Turns backpressure for guests on (the default) or off. With it, their messages wait here until the remote actor
  /// has room, so that a guest cannot flood another node.
  void set_throttles_guests(bool throttles_guests);
  /// Forwards the messages of these guests without waiting for room. Returns those guests that have no message left
  /// here.
  [[nodiscard]] std::set<actor_node> release_guests(const std::set<actor_node>& guests);
  /// Whether a guest's message has arrived since the last call.
  bool take_guest_traffic() noexcept { return has_guest_traffic_.exchange(false); }
  /// On a guest: returns the slots to which a tell was sent since the last call. The first call starts the recording.
  slot_set take_told_slots();

  // --- from the region's actor only ---

  /// Prepares to run actors on this node. `factory` creates them, and `region` is told when one has ended.
  void host(actor_factory factory, actor_ref<actor_ended> region);
  /// Sets the lease (the time-limited right to run) for actors that start from now on. Also forgets which slots are
  /// local, so messages for those slots wait in the queue until the next `set_routes`.
  void set_lease(std::shared_ptr<const actor_kernel::lease> lease);
  void set_routes(routes current);
  void set_refusal(refusal wanted);
  /// Sets why no host runs the actors that have no route. Requests for those actors then fail with this text instead of
  /// waiting. An empty text ends the outage.
  void set_outage(std::string cause);
  /// Asks the actors of `slots` to stop, and returns those of `slots` that have no actor left.
  [[nodiscard]] slot_set vacate(const slot_set& slots);
  /// Rebuilds and returns the list of *pinned keys*, whose actors stay on this node to finish their work while their
  /// slots move on. The new list has:
  /// - the keys from the old list that are still needed;
  /// - the keys of the running actors in the `stopping` slots, for as many slots as fit within `count_max` keys.
  ///
  /// Afterwards, `route_table::is_leaving` is false for the other keys of those slots.
  [[nodiscard]] pinned_keys review_pinned(const slot_set& stopping, std::size_t count_max);
  void stop_stalled(const actor_kernel::stop_schedule& times);
  /// True if the singleton should start here: its slot is local, and it runs neither here nor on its previous host.
  [[nodiscard]] bool lacks_singleton() const;
  /// Starts the singleton. Returns the new actor, or null if the singleton may not run on this node.
  [[nodiscard]] any_ref start_singleton();
  /// Removes an actor that has ended, and puts the messages that it has left for its next host, if any, into a backlog.
  /// Returns true if the actor had failed to start.
  bool handle_ended(const actor_ended& notice);
  void stop_idle();
  /// Sends the waiting messages that have a route now, and turns those that have waited too long into dead letters.
  void flush();
  /// Stops the local actors and refuses later messages. Waiting messages that still have no route become dead letters.
  void close();

 private:
  struct waiting_message {
    boost::intrusive_ptr<key_target> to;
    erased_message_ptr item;
    bytes encoded;  ///< `item` as bytes, for another node; its size counts towards `waiting_bytes`
    instant deadline;
    std::uint64_t sender{0};  ///< the sending actor's incarnation, `other_nodes`, or 0 outside any actor
    bool was_local{false};    ///< the message was meant for a local actor when it was queued
    std::optional<dead_letter_reason> failure{};  ///< set if the message left the queue without being sent
    /// True if the queue's limits do not apply, because an actor left the message unhandled in a handoff, or because it
    /// counts against a guest's quota instead.
    bool is_exempt{false};
    /// The guests' requests for flow control credit, granted when this message leaves the queue.
    std::vector<std::unique_ptr<actor_kernel::envelope>> marks{};
  };
  using message_queue = std::list<waiting_message>;

  struct backlog {
    boost::intrusive_ptr<key_target> to;
    message_queue messages{};
  };
  static constexpr std::uint64_t other_nodes = UINT64_MAX;

  using holder = route_table::holder;

  struct state {
    route_table table;
    actor_address recipient;               ///< reused for each message to another node, to save allocations
    std::unique_ptr<local_actors> actors;  ///< null before `host` and after `close`
    std::map<std::string, message_queue, std::less<>> waiting;
    /// For each key in a handoff, the unhandled messages that this node is sending or receiving. An entry without
    /// messages means that the key's actor must not start here again.
    std::map<std::string, backlog, std::less<>> backlogs;
    /// The number of messages in `backlogs` and `waiting` that do not count towards the limits.
    std::size_t exempt_count{0};
    std::size_t waiting_count{0};
    std::size_t waiting_bytes{0};
    std::uint64_t slots_gained{0};
    std::uint64_t slots_lost{0};
    std::optional<slot_set> told_slots;  ///< the next result of `take_told_slots`; unset before its first call
    refusal refuses{refusal::none};
    std::string outage;  ///< see `set_outage`
    bool throttles_guests{true};
    bool is_closed{false};

    /// True if new messages for the key go straight to its actor on this node.
    [[nodiscard]] bool is_direct(const key_target& to) const;
    /// True if requests for the key are refused, because no actor will take them before this node has left, or because
    /// of an outage.
    [[nodiscard]] bool is_unroutable(const key_target& to) const;
    /// True if only backpressure from the owning node can delay a guest's message for the key.
    [[nodiscard]] bool is_throttled(const key_target& to) const;
  };

  [[nodiscard]] bool is_valid(std::string_view key) const noexcept;
  [[nodiscard]] bool can_wait(const state& locked, std::string_view key, std::size_t size_bytes) const;
  [[nodiscard]] bool may_expire(const erased_message& item) const noexcept;
  [[nodiscard]] actor_kernel::tell_outcome send_or_queue(state& locked, key_target& to, erased_message_ptr& item,
                                                         bytes& encoded, message_queue& finished) const;

  // The outcome of an attempt to send, or nullopt if the message has to wait.
  using attempt = std::optional<actor_kernel::tell_outcome>;
  [[nodiscard]] static attempt deliver(state& locked, const key_target& to, erased_message_ptr& item,
                                       local_actors::handoff_stage stay);
  /// Delivers a message to an actor that is being handed off. If the actor has already stopped and left unhandled
  /// messages, appends the message to those instead.
  [[nodiscard]] static attempt deliver_to_leaving(state& locked, key_target& to, erased_message_ptr& item,
                                                  const bytes& encoded);
  [[nodiscard]] attempt send_to_node(state& locked, const actor_node& node, std::string_view key, erased_message& item,
                                     byte_view encoded) const;
  [[nodiscard]] attempt try_send(state& locked, const key_target& to, erased_message_ptr& item,
                                 byte_view encoded) const;

  /// Sends or expires the first message of `queue`. Returns false if it must keep waiting.
  [[nodiscard]] bool try_finish_first(state& locked, message_queue& queue, message_queue& finished) const;
  /// Sends or expires the messages of `queue` that need not wait any more. Moves them to `finished`.
  void flush_queue(state& locked, message_queue& queue, message_queue& finished) const;
  /// Sends waiting messages to an actor that is still finishing its work on its old host. It sends only the asks that
  /// this work may depend on, and their senders' earlier messages.
  void flush_needed(state& locked, const holder& host, message_queue& queue, message_queue& finished) const;
  [[nodiscard]] static bool is_needed(const holder& host, const waiting_message& entry) noexcept;
  static void finish(state& locked, message_queue& queue, message_queue::iterator done,
                     actor_kernel::tell_outcome outcome, message_queue& finished);

  // The next four functions are defined in backlogs.cpp.
  static void add_to_backlog(state& locked, key_target& to, erased_message_ptr item, bytes encoded);
  void send_backlogs(state& locked, message_queue& finished) const;
  /// Moves each backlog (the messages that an actor left unhandled) to the front of its key's queue, unless the backlog
  /// is still being transferred between nodes.
  void settle_backlogs(state& locked) const;
  /// Appends to `keys` each key in `slots` whose unhandled messages this node has yet to send to the next host.
  static void list_backlogs(const state& locked, const slot_set& slots, std::vector<pinned_key>& keys);

  /// Turns the failed messages in `finished` into dead letters, and wakes the senders that wait for room. Call it
  /// without the lock.
  void reject_refused(const message_queue& finished) const;
  /// The two sources in the `wait_table`. Senders wait either for queued messages to leave, or for the routes to
  /// change.
  [[nodiscard]] std::uint64_t queues_source() const noexcept { return actor_kernel::wait_source(&state_); }
  [[nodiscard]] std::uint64_t routes_source() const noexcept { return actor_kernel::wait_source(&may_be_local_); }

  const region_setup setup_;
  actor_kernel::guarded<state> state_;
  /// For each slot, a lock-free hint whether the slot is local. It saves one lock acquisition when a message goes to
  /// another node.
  std::array<std::atomic<bool>, slots_max> may_be_local_{};
  /// Whether a guest's message has arrived since the last `take_guest_traffic`. It starts as true, so that
  /// `try_deliver` skips its check for guests until the first such call.
  std::atomic<bool> has_guest_traffic_{true};
};

}  // namespace muster::placement
