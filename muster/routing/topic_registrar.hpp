#pragma once

#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/routing/local_topics.hpp"

namespace muster::routing {

/// It is time to stop an unused relay, or to repeat a registration that failed.
struct relay_due {
  static constexpr bool dies_with_actor = true;
  topic_id id;
};

/// The system actor that watches a node's subscribers, and keeps a relay registered exactly while its topic has some.
/// Internal to this folder.
class topic_registrar final : public actor<std::variant<subscription_changed, relay_due>> {
 public:
  explicit topic_registrar(std::shared_ptr<local_topics> topics) : topics_{std::move(topics)} {}

  void receive(context& self, message_type input) override;
  void on_terminated(context&, const terminated& notice) override { topics_->unsubscribe_all(notice.ref); }

 private:
  struct relay_status {
    bool is_registered{false};  ///< or about to be
    bool has_logged_refusal{false};
    timer_id due{};
  };

  void update_registration(context& self, const topic_id& id);
  void handle_refusal(context& self, const topic_id& id, const error& cause);
  void set_due(context& self, const topic_id& id);

  const std::shared_ptr<local_topics> topics_;
  std::map<topic_id, relay_status> relays_;
};

}  // namespace muster::routing
