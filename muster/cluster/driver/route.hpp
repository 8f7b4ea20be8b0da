#pragma once

#include <memory>
#include <utility>

#include "muster/actor/remote.hpp"
#include "muster/cluster/messaging/node_state.hpp"

namespace muster::cluster {

/// Routes messages from local actors to other members. It encodes them on the caller's thread, and adds them to the
/// member's `peer_link`. Watches go through the node's actor. Internal to this folder.
class route final : public remote_route {
 public:
  explicit route(std::shared_ptr<node_state> state) noexcept : state_{std::move(state)} {}

  [[nodiscard]] result<void> tell(const actor_address& to, const outbound_message& message) override;
  [[nodiscard]] std::optional<actor_kernel::wait_key> backpressure(const actor_address& to) const override;
  void watch(const death_watch& watcher) override;
  void unwatch(const death_watch& watcher) override;
  void stop(const actor_address& address, stop_when when) override;
  void announce_backoff(const actor_address& actor, bool waits) override;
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

}  // namespace muster::cluster
