#include "muster/routing/topic_registrar.hpp"

#include <chrono>

namespace muster::routing {

void topic_registrar::receive(context& self, message_type input) {
  if (const auto* change = std::get_if<subscription_changed>(&input)) {
    topics_->is_subscriber(change->subscriber) ? self.watch(change->subscriber) : self.unwatch(change->subscriber);
    return update_registration(self, change->id);
  }
  const topic_id& id = std::get<relay_timeout>(input).id;
  const any_ref unused_relay = topics_->take_unused_relay(id);
  if (!unused_relay) return update_registration(self, id);
  // The *relay* is the actor that copies a topic's messages to the local subscribers. Stop it without draining its
  // mailbox, because a new relay may start at any moment, and two running relays could reorder messages.
  self.stop(unused_relay, stop_when::now);
  relays_.erase(id);
}

void topic_registrar::update_registration(context& self, const topic_id& id) {
  auto request = topics_->registration(id);
  if (!request) return;
  relay_status& status = relays_[id];
  if (!topics_->relay(id)) {  // the topic has no local subscribers
    status.is_registered = false;
    topics_->receptionist_handle().tell(receptionist::deregister{request->key, request->ref});
    // Keep the topic's relay actor running until the timer expires, so that messages in flight do not become dead
    // letters.
    return restart_timer(self, id);
  }
  if (std::exchange(status.is_registered, true)) return;
  self.cancel(status.timer);
  const auto with_reply_to = [&](const actor_ref<receptionist::registered>& reply_to) {
    request->reply_to = reply_to;
    return request->while_alive();  // the registration ends when the relay stops
  };
  self.ask<receptionist::registered>(topics_->receptionist_handle().ref(), with_reply_to, std::chrono::minutes{1},
                                     [this, &self, id](const result<receptionist::registered>& answer) {
                                       if (!answer) handle_refusal(self, id, answer.error());
                                     });
}

void topic_registrar::handle_refusal(context& self, const topic_id& id, const error& cause) {
  const auto found = relays_.find(id);
  if (found == relays_.end()) return;
  // The node may have left its cluster or reached its limit of registrations. Both can change, so retry later.
  found->second.is_registered = false;
  restart_timer(self, id);
  if (std::exchange(found->second.has_logged_refusal, true)) return;
  self.write(event{severity::warning, "topic_stays_on_this_node"}
                 .with("topic", id.name)
                 .with("cause", cause.message)
                 .with("message",
                       "the topic could not be registered, so its subscribers here get no messages from other nodes; "
                       "this node keeps trying"));
}

void topic_registrar::restart_timer(context& self, const topic_id& id) {
  constexpr duration delay = std::chrono::seconds{2};
  timer_id& timer = relays_.at(id).timer;
  self.cancel(timer);
  timer = self.after(delay, relay_timeout{id});
}

}  // namespace muster::routing
