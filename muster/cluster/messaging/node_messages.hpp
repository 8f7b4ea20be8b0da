#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/remote.hpp"
#include "muster/base/arbiter.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/cluster/lease_holder.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/messaging/guest_inputs.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/cluster/wire/actor_messages.hpp"

/// The messages of the actor that runs a cluster node. Internal to this folder.
///
/// The actor may handle a message marked `may_run_inline` inside `tell`, on the sender's thread. Only messages that
/// change registrations or go to other nodes have this mark. Handling the other messages there is unsafe: it may call
/// user code, or stop the transport from one of the transport's own threads. Any message may be queued when the node
/// ends, and none then becomes a dead letter.
namespace muster::cluster {

class node_core;
class peer_link;

/// Adds a message's size to a counter while the message exists.
class counted_bytes {
 public:
  counted_bytes(std::shared_ptr<std::atomic<std::size_t>> counter, std::size_t count)
      : counter_{std::move(counter)}, count_{count} {
    counter_->fetch_add(count_, std::memory_order_relaxed);
  }
  counted_bytes(counted_bytes&& other) noexcept : counter_{std::move(other.counter_)}, count_{other.count_} {}
  counted_bytes& operator=(counted_bytes&&) = delete;
  ~counted_bytes() {
    if (counter_) counter_->fetch_sub(count_, std::memory_order_release);
  }

 private:
  std::shared_ptr<std::atomic<std::size_t>> counter_;
  std::size_t count_;
};

namespace node_input {

struct frame_received {
  static constexpr bool skips_dead_letter = true;
  bytes frame;
  std::string authenticated_name;
  counted_bytes queued_bytes;
};
/// A small incoming gossip frame. Unlike `frame_received`, it may be handled directly on the transport's thread.
struct gossip_received {
  static constexpr bool skips_dead_letter = true;
  static constexpr bool may_run_inline = true;
  bytes frame;
  std::string authenticated_name;
  counted_bytes queued_bytes;
};
struct connection_accepted {
  std::string address;
};
struct connection_failed {
  static constexpr bool skips_dead_letter = true;
  std::string address;
  bool was_refused{false};
};
/// A small membership frame. It waits in the queue of `urgent` inputs, which has its own size limit.
struct membership_received {
  bytes frame;
  std::string authenticated_name;
};
/// Inputs that bypass the mailbox.
using urgent = std::variant<membership_received, connection_accepted, connection_failed>;
/// Wakes the node to handle its urgent inputs, or to notice that its program is ready.
struct wake_up {
  static constexpr bool skips_dead_letter = true;
};
/// Asks the node's actor to write a link's pending packets.
struct flush_link {
  static constexpr bool skips_dead_letter = true;
  static constexpr bool may_run_inline = true;
  std::shared_ptr<peer_link> link;
};
struct link_losses {
  static constexpr bool skips_dead_letter = true;
  std::shared_ptr<peer_link> link;
};
/// A message that has come over a link, and that the node handles itself.
struct link_message {
  static constexpr bool skips_dead_letter = true;
  std::shared_ptr<peer_link> link;
  tell message;
  counted_bytes queued_bytes;
};
/// Asks the node to call `on_done` when its outgoing messages have been acknowledged or given up, or when the wait for
/// that times out. See `remote_route::finish_sending`.
struct finish_sending {
  static constexpr bool skips_dead_letter = true;
  std::function<void()> on_done;
};
struct remote_watch {
  static constexpr bool skips_dead_letter = true;
  death_watch watcher;
  bool is_wanted{true};  ///< true to start the watch, false to cancel it
};
/// A local actor that other nodes watch has ended.
struct local_ended {
  static constexpr bool skips_dead_letter = true;
  actor_key target;
};
/// The actor at this local path may have changed. If it has, the node notifies the other nodes that watch the path.
struct recheck_path {
  static constexpr bool skips_dead_letter = true;
  std::string path;
};
/// Runs a function that was passed to `node::post`.
struct run_callback {
  static constexpr bool skips_dead_letter = true;
  std::function<void(registrations&)> callback;
};
/// Runs a library function that changes registrations. The function calls no user code, so it may run on the sender's
/// thread.
struct change_registrations {
  static constexpr bool skips_dead_letter = true;
  static constexpr bool may_run_inline = true;
  std::function<void(registrations&)> callback;
};
/// Continues withdrawing this node's registrations.
struct withdraw_more {
  static constexpr bool skips_dead_letter = true;
};
struct inspect {
  static constexpr bool skips_dead_letter = true;
  std::function<void(const node_core&)> callback;
};
struct subscription {
  static constexpr bool skips_dead_letter = true;
  actor_ref<member_news> subscriber;
  bool is_wanted{true};  ///< true to subscribe, false to unsubscribe
};
/// Adds a *lease holder*, which is an actor that runs singletons or entities.
struct add_lease_holder {
  static constexpr bool skips_dead_letter = true;
  actor_ref<lease_update> lease_holder;
};
/// A lease holder (an actor that runs singletons or entities) requests the node's lease, which permits it to run them.
struct lease_requested {
  static constexpr bool skips_dead_letter = true;
  std::string lease_holder_path;
};
struct arbiter_answered {
  static constexpr bool skips_dead_letter = true;
  result<arbiter::record> answer;
};
/// Reports that this leaving node has handed off its singletons and entities to other nodes.
struct handed_over {
  static constexpr bool skips_dead_letter = true;
};
struct gossip_interval {
  static constexpr bool skips_dead_letter = true;
  duration interval{};
};
/// Prepares a leave: the node hands off its singletons and entities, and then waits for the last messages from its
/// peers. After that wait, the node calls `on_done`.
struct drain {
  static constexpr bool skips_dead_letter = true;
  std::function<void()> on_done;
};
struct leave {
  static constexpr bool skips_dead_letter = true;
  std::function<void()> when_left;
};
/// Continues a `leave` once the pending requests have been answered, and the answers have been delivered.
struct work_drained {
  static constexpr bool skips_dead_letter = true;
};
/// An actor system that joins again gets a new node actor. This message tells the new actor to take over the old one's
/// listeners: its subscribers, observers and lease holders. A listener may react by calling the program's
/// `cluster::node` handle. So `try_join` first points that handle at the new actor, and then sends this message.
struct adopt_listeners {
  static constexpr bool skips_dead_letter = true;
};
/// The `node_core` has left the cluster. Stops the transport and runs the leave callbacks.
struct core_ended {
  static constexpr bool skips_dead_letter = true;
};
struct about_guests {
  static constexpr bool skips_dead_letter = true;
  guests::any_input content;
};

struct tick {
  static constexpr bool skips_dead_letter = true;
};

}  // namespace node_input

using node_message =
    std::variant<node_input::frame_received, node_input::gossip_received, node_input::wake_up, node_input::remote_watch,
                 node_input::local_ended, node_input::recheck_path, node_input::run_callback,
                 node_input::change_registrations, node_input::withdraw_more, node_input::inspect,
                 node_input::subscription, node_input::gossip_interval, node_input::drain, node_input::leave,
                 node_input::adopt_listeners, node_input::core_ended, node_input::tick, node_input::add_lease_holder,
                 node_input::handed_over, node_input::lease_requested, node_input::arbiter_answered,
                 node_input::flush_link, node_input::link_losses, node_input::link_message, node_input::finish_sending,
                 node_input::work_drained, node_input::about_guests>;

}  // namespace muster::cluster
