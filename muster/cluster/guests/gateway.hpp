#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/messaging/node_state.hpp"

namespace muster::cluster::guests {

class relay;

struct gateway_metrics {
  std::size_t connected{0};
  std::size_t limit{0};
  std::uint64_t refused{0};
  std::size_t backlog_bytes{0};
};

/// The interface between a member's node and its guests. It starts a `relay` and a `gateway_actor` only when the first
/// guest appears, so it costs nothing in a cluster without guests. Thread-safe.
class gateway {
 public:
  gateway(actor_system& system, options settings, std::weak_ptr<node_state> member);

  /// Handles a frame from or for a guest. Returns false if the frame does not belong to the guest protocol, or if its
  /// sender is not allowed to send it.
  [[nodiscard]] bool handle_frame(std::string_view connection, byte_view frame, std::string_view certificate_name);
  void handle_guest_connection_ended(std::string_view connection) const;
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const actor_node& guest);
  /// Sends a message to the `gateway_actor`. Returns false if that actor is not running.
  bool tell(node_message&& message) const;

  // --- from the node's actor ---

  void handle_effects(const node_core& core, const ready& effects);
  void handle_leaving() const { tell(node_input::about_guests{member_leaves{}}); }
  void finish_sending(std::function<void()> on_done) const;
  void close();

  /// Whether this member has a link to any guest, directly or through another gateway.
  [[nodiscard]] bool has_callers() const;
  [[nodiscard]] gateway_metrics metrics() const;

 private:
  struct shared {
    std::shared_ptr<relay> running;
    std::weak_ptr<node_state> member;  ///< the state of this member's node; empty after `close`
  };

  [[nodiscard]] std::shared_ptr<relay> running() const;
  /// Returns the relay, and starts it if necessary. Returns null if the node or its actor system has ended.
  [[nodiscard]] std::shared_ptr<relay> start();
  void stop();

  actor_system& system_;
  const options options_;
  actor_kernel::guarded<shared> shared_;
};

}  // namespace muster::cluster::guests
