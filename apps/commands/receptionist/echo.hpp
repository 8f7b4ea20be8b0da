#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/actor/conflated_ref.hpp"
#include "muster/message/sendable.hpp"
#include "muster/receptionist/messages.hpp"

namespace muster::apps {

/// The reply of an `echo_actor` (see below) to an `echo_message`.
struct echo_answer {
  static constexpr std::string_view message_name = "muster.echo_answer";
  std::string text;
  // The four fields below are the address of the replying actor.
  std::string node;
  std::uint64_t node_incarnation{0};
  std::string path;
  std::uint64_t incarnation{0};
};

/// The console (`muster receptionist`) sends this message to echo actors when the user enters the command `send`.
struct echo_message {
  static constexpr std::string_view message_name = "muster.echo";
  std::string text;
  std::string from_node;
  actor_ref<echo_answer> reply_to;
};

/// Tells the console that an echo actor received a message.
struct echo_received {
  any_ref receiver;
  echo_message message;
};
/// Tells the console that an echo actor received a listing: the actors that are registered under a key.
struct listing_received {
  any_ref receiver;
  any_listing message;
};
/// Tells the console that the receptionist rejected a subscription of an echo actor.
struct rejection_received {
  any_ref receiver;
  any_subscribe_rejected message;
};
using echo_report = std::variant<echo_received, listing_received, rejection_received>;

/// The console's command `register` creates this actor. The actor tells the console about each incoming message, and
/// answers an `echo_message` with the same text.
class echo_actor final : public actor<std::variant<echo_message, any_listing, any_subscribe_rejected>> {
 public:
  explicit echo_actor(actor_ref<echo_report> console_ref) : console_{std::move(console_ref)} {}

  void receive(context& self, message_type message) override {
    std::visit([&](auto& content) { handle(self, content); }, message);
  }

 private:
  void handle(context& self, echo_message& message) {
    const auto address = self.self().address();
    message.reply_to.tell(echo_answer{message.text, address.node.name, address.node.incarnation.value(), address.path,
                                      address.incarnation.value()});
    console_.tell(echo_received{self.self(), std::move(message)});
  }
  void handle(context& self, any_listing& message) {
    // Listings may arrive faster than the console can print them. A `conflated_ref` replaces its previous message if
    // that is still in the console's mailbox. With one such ref per key, the console gets each key's newest listing.
    const auto entry = console_refs_by_key_.try_emplace(message.key, console_).first;
    entry->second.tell({self.self(), std::move(message)});
  }
  void handle(context& self, any_subscribe_rejected& message) {
    console_.tell(rejection_received{self.self(), std::move(message)});
  }

  const actor_ref<echo_report> console_;
  std::map<any_key, conflated_ref<listing_received>> console_refs_by_key_;
};

}  // namespace muster::apps
