#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/core/remote_actors.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/messaging/peer_link.hpp"

namespace muster::cluster {

/// Creates a link to `peer`. The link wakes `link_actor` when it has packets to write. Any thread may call this
/// function.
[[nodiscard]] std::shared_ptr<peer_link> make_link(const options& settings, const node_state& state,
                                                   actor_ref<node_message> link_actor, const actor_node& self,
                                                   const member_link& peer, std::unique_ptr<guests::quota> quota = {});

/// Manages the links of the node's actor. It creates a link for each member, writes the links' packets, runs their
/// timers, and reports lost messages. Internal to this folder.
class link_driver {
 public:
  /// The settings and callbacks that the owner of the links supplies. The owner is a member's `node_core`, a gateway or
  /// a guest.
  struct owner {
    const options& settings;
    const actor_node& self;
    remote_actors& actors;
    std::function<void(const lost_message&)> on_lost;
    std::function<void(const link_traffic&)> on_traffic;
    std::function<void(const actor_node& peer, byte_view envelope)> on_control;
  };

  link_driver(actor_system& system, node_state& state, const owner& served)
      : system_{system}, state_{state}, owner_{served} {}

  /// Sets the actor that the links wake. Call it before any other function.
  void start(actor_ref<node_message> node) { node_ = std::move(node); }
  /// Updates `node_state::links` to match the members. Messages to members that are unreachable or gone are reported as
  /// lost.
  void handle_members(const member_snapshot& snapshot);
  /// Opens or refuses the links that have been decided, and sends the pending messages of the watch protocol.
  void handle_effects(const ready& effects);
  void handle_connection_lost(std::string_view address);
  /// Closes a link that is no longer in `node_state::links`.
  void close(const std::shared_ptr<peer_link>& link);
  /// Closes all links.
  void end();

  /// Writes the link's pending packets, without calling user code. Returns true if the node must then poll its core and
  /// set its timer.
  bool flush(const std::shared_ptr<peer_link>& link);
  void report_losses(peer_link& link);
  /// Runs the links' timers, sends delayed acknowledgements, and reports the traffic to the owner. It may be called
  /// before `next_deadline`.
  void tick();
  [[nodiscard]] instant next_deadline() const noexcept { return next_tick_; }

  /// Sends one of the node's own protocol messages. If the message is lost, that may go unreported.
  void tell(const actor_address& to, std::string_view name, byte_view content);
  /// Calls `on_done` when all actor messages have been acknowledged or given up, or after `options::drain_timeout`. The
  /// timeout is extended while the links make progress.
  void finish_sending(std::function<void()> on_done);

 private:
  void write(const std::shared_ptr<peer_link>& link, const peer_link::effects& effects);
  void refuse(peer_link& link);

  actor_system& system_;
  node_state& state_;
  const owner& owner_;
  actor_ref<node_message> node_;
  std::vector<std::shared_ptr<peer_link>> ticking_;
  instant next_tick_{instant_never};
  std::vector<std::function<void()>> on_finished_;
  instant finish_deadline_{};
  instant finish_limit_{};
  std::size_t held_bytes_{0};  // the links' unacknowledged bytes at the last tick; tracked only during `finish_sending`
};

}  // namespace muster::cluster
