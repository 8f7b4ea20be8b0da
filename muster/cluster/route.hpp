#pragma once

#include <memory>
#include <utility>

#include "muster/actor/remote.hpp"
#include "muster/cluster/node_state.hpp"

namespace muster::cluster {

class arrivals;

/// Routes messages from local actors to other members. It encodes them on the caller's thread, and adds them to the
/// member's `peer_link`. Watches go through the node's actor. Internal to this folder.
class route final : public remote_route {
 public:
  explicit route(std::shared_ptr<node_state> state) noexcept : state_{std::move(state)} {}

  [[nodiscard]] result<void> tell(const actor_address& to, const outbound_message& message) override;
  [[nodiscard]] bool has_room(const actor_address& to) const override;
  void watch(const death_watch& watcher) override;
  void unwatch(const death_watch& watcher) override;
  void stop(const actor_address& address, stop_when when) override;
  void begin_leave(std::function<void()> on_done) override;
  void finish_sending(std::function<void()> on_done) override;

  [[nodiscard]] const std::shared_ptr<node_state>& state() const noexcept { return state_; }

 private:
  /// The link to a member or a guest, or null.
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const actor_node& peer) const;
  /// Starts or cancels a watch of a remote actor. Returns false if this node has ended, or if the actor belongs to a
  /// guest that is gone.
  bool set_watched(const death_watch& watcher, bool is_wanted) const;

  const std::shared_ptr<node_state> state_;
};

/// Passes incoming packets to their links, and other frames and connection failures to the node's actor. Internal to
/// this folder.
class frame_receiver final : public transport_receiver {
 public:
  frame_receiver(std::shared_ptr<node_state> state, std::shared_ptr<const arrivals> incoming) noexcept
      : state_{std::move(state)}, arrivals_{std::move(incoming)} {}

  void handle_frame(bytes frame, std::string_view authenticated_name) override;
  void handle_line_frame(std::string_view line, bytes frame, std::string_view authenticated_name) override;
  void handle_line_ended(std::string_view line, std::string_view reason) override;
  void handle_connection_lost(std::string_view address) override;
  void handle_connection_refused(std::string_view address) override;
  void handle_connection_accepted(std::string_view address) override;
  void handle_frame_lost(std::string_view address, const shared_frame& frame) override;
  [[nodiscard]] bool wants_pause_after(byte_view frame) const override;

  /// Passes the frame to its link, if it is a valid packet of a current link. Otherwise returns false, and the node's
  /// core handles and reports the frame.
  [[nodiscard]] bool handle_packet(byte_view frame, std::string_view authenticated_name) const;

 private:
  void handle_connection_failed(std::string_view address, bool was_refused);

  const std::shared_ptr<node_state> state_;
  const std::shared_ptr<const arrivals> arrivals_;
};

}  // namespace muster::cluster
