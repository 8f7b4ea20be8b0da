#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/messaging/peer_link.hpp"

namespace muster::sim::peers {

/// The links of one simulated process to the other members. They are the real `cluster::peer_link`. This class takes
/// the place of `cluster::link_driver`, which needs an actor system.
class member_links {
 public:
  struct delivery {
    actor_node from;
    bytes content;
  };

  member_links(cluster::node_core& core, std::function<instant()> local_now);
  ~member_links();
  member_links(const member_links&) = delete;
  member_links& operator=(const member_links&) = delete;

  /// Follows the members and the decisions about links, and queues the messages about watches.
  void handle_effects(const cluster::ready& effects);
  /// Queues a message. It is lost if its node is not a reachable member.
  void tell(const actor_address& to, byte_view content);
  /// Passes a frame to its link, or else to the core. Returns the messages for actors that are now in order.
  [[nodiscard]] std::vector<delivery> handle_frame(byte_view frame);
  void handle_connection_lost(const std::string& address);
  /// Runs the links' timers if they are due, and returns the frames to send.
  [[nodiscard]] std::vector<cluster::outgoing> poll_frames();
  /// Reports the links' traffic to the core now.
  void tick();

  [[nodiscard]] instant next_deadline() const noexcept { return next_tick_; }
  /// Whether some messages of actors were unacknowledged at the last tick.
  [[nodiscard]] bool is_sending() const noexcept { return is_sending_; }

 private:
  class link_clock;
  using link_ptr = std::shared_ptr<cluster::peer_link>;

  void handle_members(const cluster::member_snapshot& snapshot);
  [[nodiscard]] link_ptr link_to(const actor_node& peer) const;
  void write(const link_ptr& link, const cluster::peer_link::effects& effects);

  cluster::node_core& core_;
  std::unique_ptr<link_clock> clock_;
  std::map<std::string, link_ptr, std::less<>> links_;  // keyed by the member's name
  std::vector<link_ptr> awake_;
  std::vector<link_ptr> ticking_;
  std::vector<cluster::outgoing> frames_;
  instant next_tick_{instant_never};
  bool is_sending_{false};
};

}  // namespace muster::sim::peers
