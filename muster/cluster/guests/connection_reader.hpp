#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "muster/cluster/messaging/link_arrivals.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/wire/guest_signals.hpp"

namespace muster::cluster::guests {

/// Receives the input of a guest's transport. It passes packets to their links, and everything else to the guest's
/// actor.
class connection_reader final : public transport_receiver {
 public:
  connection_reader(std::string guest, std::shared_ptr<node_state> state, std::shared_ptr<const arrivals> incoming)
      : guest_{std::move(guest)}, state_{std::move(state)}, arrivals_{std::move(incoming)} {}

  /// Whether a packet has come since the last call.
  [[nodiscard]] bool take_traffic() noexcept { return has_traffic_.exchange(false, std::memory_order_relaxed); }

  void handle_guest_connection_frame(std::string_view connection, bytes frame,
                                     std::string_view authenticated_name) override {
    const auto received = decode_signal(frame);
    if (!received || received->content.guest != guest_) return;
    const auto& [from, content] = *received;
    if (is_guest_name(from.name) || !allows_name(authenticated_name, from.name)) {
      handle_guest_connection_ended(connection, "the member's node name does not match the name in its certificate");
    } else if (content.kind == signal_kind::welcome) {
      tell(welcomed{
          std::string{connection}, {std::string{from.name}, node_incarnation{from.incarnation}}, content.visit});
    } else if (content.kind == signal_kind::refused) {
      handle_guest_connection_ended(connection, std::string{content.body.begin(), content.body.end()});
    } else if (content.body.empty()) {
      tell(sought{std::string{content.member}});
    } else {
      has_traffic_.store(true, std::memory_order_relaxed);
      (void)receive_packet(*arrivals_, content.body, /*authenticated_name=*/{});
    }
  }
  void handle_guest_connection_ended(std::string_view connection, std::string_view reason) override {
    tell(guest_connection_failed{std::string{connection}, std::string{reason}});
  }
  void handle_connection_lost(std::string_view address) override { handle_guest_connection_ended(address, {}); }
  void handle_connection_refused(std::string_view address) override {
    handle_guest_connection_ended(address, "no process listens at this address");
  }
  void handle_frame(bytes /*frame*/, std::string_view /*authenticated_name*/) override {}

 private:
  void tell(any_input content) const { state_->inbox.tell(node_input::about_guests{std::move(content)}); }

  const std::string guest_;
  const std::shared_ptr<node_state> state_;
  const std::shared_ptr<const arrivals> arrivals_;
  std::atomic<bool> has_traffic_{false};
};

}  // namespace muster::cluster::guests
