#include "muster/cluster/driver/frame_receiver.hpp"

#include <string>

#include "muster/cluster/guests/gateway.hpp"
#include "muster/cluster/messaging/link_arrivals.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {

void frame_receiver::handle_frame(bytes frame, std::string_view authenticated_name) {
  handle_guest_connection_frame(/*connection=*/{}, std::move(frame), authenticated_name);
}

void frame_receiver::handle_guest_connection_ended(std::string_view connection, std::string_view /*reason*/) {
  state_->gateway->handle_guest_connection_ended(connection);
}

void frame_receiver::handle_guest_connection_frame(std::string_view connection, bytes frame,
                                                   std::string_view authenticated_name) {
  if (receive_packet(*arrivals_, frame, authenticated_name)) return;
  if (state_->gateway && state_->gateway->handle_frame(connection, frame, authenticated_name)) return;
  state_->inbox.add_frame(std::move(frame), authenticated_name);
}

bool frame_receiver::wants_pause_after(byte_view frame) const {
  // Pause only for actor frames, so that the failure detector's pings never wait.
  return has_layer(frame, channel::actors) && state_->inbox.wants_backpressure();
}

void frame_receiver::handle_connection_lost(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/false);
}

void frame_receiver::handle_connection_refused(std::string_view address) {
  handle_connection_failed(address, /*was_refused=*/true);
}

void frame_receiver::handle_connection_accepted(std::string_view address) {
  if (state_->members.with([](const auto& snapshot) { return snapshot && snapshot->phase != phase::joining; })) return;
  (void)state_->inbox.add_urgent(node_input::connection_accepted{std::string{address}}, address.size());
}

void frame_receiver::handle_connection_failed(std::string_view address, bool was_refused) {
  // If the urgent queue is full, this report is dropped. The membership protocol's probes then detect the failure.
  (void)state_->inbox.add_urgent(node_input::connection_failed{std::string{address}, was_refused}, address.size());
}

}  // namespace muster::cluster
