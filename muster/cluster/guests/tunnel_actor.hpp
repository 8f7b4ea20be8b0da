#pragma once

#include <memory>
#include <string>

#include "muster/cluster/core/remote_actors.hpp"
#include "muster/cluster/messaging/exchange.hpp"

namespace muster::cluster::guests {

/// The base of the actors at both ends of the links between guests and members. These are ordinary links, but their
/// frames travel inside the frames of the guest protocol (see `signal`).
class tunnel_actor : public actor<node_message> {
 public:
  void on_start(context& self) override;
  void receive(context& self, node_message message) final;
  void on_drained(context& self) final;
  void on_stop(context& self) override;

 protected:
  tunnel_actor(actor_system& system, options settings, actor_node self, std::shared_ptr<node_state> state,
               std::shared_ptr<const arrivals> incoming);

  /// Handles the messages that do not concern the links.
  virtual void handle_input(context& self, node_message& message) = 0;
  virtual void handle_notice(context& self, const actor_node& peer, notice& received) = 0;
  virtual void handle_lost_notice(const actor_node& peer) = 0;
  virtual void handle_traffic(const link_traffic& /*traffic*/) {}
  /// Performs any work that is due, and returns the deadline for the next call.
  virtual instant advance(context& self) = 0;
  [[nodiscard]] virtual send_outcome send_frame(const std::string& peer, byte_view frame) = 0;

  /// Sends a notice over the link to `peer`. Returns false if the link is gone or full.
  [[nodiscard]] bool send_notice(const std::string& peer, std::uint64_t visit, const notice_content& content) const;
  /// Ends the watches and asks that depend on a peer whose link is closed.
  void forget(const actor_node& peer);

  actor_system& system_;
  const options options_;
  const actor_node self_;
  const std::shared_ptr<node_state> state_;
  remote_actors actors_;
  exchange exchange_;

 private:
  class tunnel;

  void apply_effects(context& self);

  timer_id timer_;
  instant timer_deadline_{instant_never};
};

}  // namespace muster::cluster::guests
