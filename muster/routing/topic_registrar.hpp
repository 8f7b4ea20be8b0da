#pragma once

#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/routing/local_topics.hpp"

namespace muster::routing {

/// A *relay* is the actor that copies a topic's messages to the subscribers on its node. The `topic_registrar` keeps a
/// timer for each relay, and gets this message when the timer expires. If the topic has no local subscribers, the
/// registrar then stops the relay. If the topic has some, the registrar retries a failed registration of the relay.
struct relay_timeout {
  static constexpr bool skips_dead_letter = true;
  topic_id id;
};

/// The system actor that watches a node's subscribers, and keeps a topic's relay registered with the receptionist as
/// long as the topic has local subscribers. Internal to this directory.
class topic_registrar final : public actor<std::variant<subscription_changed, relay_timeout>> {
 public:
  explicit topic_registrar(std::shared_ptr<local_topics> topics) : topics_{std::move(topics)} {}

  void receive(context& self, message_type input) override;
  void on_terminated(context&, const terminated& notice) override { topics_->unsubscribe_all(notice.ref); }

 private:
  struct relay_status {
    bool is_registered{false};  ///< also true while the registration is pending
    bool has_logged_refusal{false};
    timer_id timer{};
  };

  void update_registration(context& self, const topic_id& id);
  void handle_refusal(context& self, const topic_id& id, const error& cause);
  void restart_timer(context& self, const topic_id& id);

  const std::shared_ptr<local_topics> topics_;
  std::map<topic_id, relay_status> relays_;
};

}  // namespace muster::routing
