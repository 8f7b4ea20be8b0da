#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/transport.hpp"

namespace muster::cluster {

/// Receives the input of a member's transport. It passes packets to their links, the frames of guests to the gateway,
/// and everything else to the `node_inbox`. Internal to this folder.
class frame_receiver final : public transport_receiver {
 public:
  frame_receiver(std::shared_ptr<node_state> state, std::shared_ptr<const arrivals> incoming) noexcept
      : state_{std::move(state)}, arrivals_{std::move(incoming)} {}

  void handle_frame(bytes frame, std::string_view authenticated_name) override;
  void handle_guest_connection_frame(std::string_view connection, bytes frame,
                                     std::string_view authenticated_name) override;
  void handle_guest_connection_ended(std::string_view connection, std::string_view reason) override;
  void handle_connection_lost(std::string_view address) override;
  void handle_connection_refused(std::string_view address) override;
  void handle_connection_accepted(std::string_view address) override;
  [[nodiscard]] bool wants_pause_after(byte_view frame) const override;

 private:
  void handle_connection_failed(std::string_view address, bool was_refused);

  const std::shared_ptr<node_state> state_;
  const std::shared_ptr<const arrivals> arrivals_;
};

}  // namespace muster::cluster
