#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/spawning.hpp"
#include "muster/receptionist/receptionist.hpp"
#include "muster/routing/subscriber_table.hpp"

namespace muster::routing {

/// Returns the receptionist key of a topic. Each node with subscribers registers its *relay* there: the actor that
/// copies messages to them. Throws `refused` for an invalid name.
[[nodiscard]] any_key relay_key(std::string_view topic_name);

/// Tells the actor `topic_registrar` that a subscription has begun or ended. The registrar keeps a topic's relay (see
/// `local_topics`) registered with the receptionist as long as the topic has local subscribers.
struct subscription_changed {
  static constexpr bool skips_dead_letter = true;
  topic_id id;
  any_ref subscriber;
};

/// The subscribers and relays of all topics on one node. The class does not depend on the topics' message types. A
/// *relay* is the actor that copies a topic's messages to the local subscribers. Any thread may use this class.
/// Internal to this directory.
class local_topics final : public actor_kernel::spawning<local_topics>,
                           public std::enable_shared_from_this<local_topics> {
 public:
  /// Spawns a topic's *relay*, the actor that copies its messages to the local subscribers. Returns the request that
  /// registers the relay with the receptionist, but does not send it.
  using relay_factory = std::function<result<receptionist::register_>(const spawn_options&)>;

  /// Returns the instance that belongs to this receptionist, and creates it if necessary.
  [[nodiscard]] static std::shared_ptr<local_topics> for_receptionist(const receptionist::handle& services);
  explicit local_topics(receptionist::handle services);

  [[nodiscard]] result<void> subscribe(const topic_id& id, const any_ref& subscriber, const relay_factory& make_relay);
  void unsubscribe(const topic_id& id, const any_ref& subscriber);
  /// These functions return the topic's local subscribers, and the actor that relays messages to them. Both return null
  /// if there are no local subscribers.
  [[nodiscard]] subscriber_list subscribers(const topic_id& id);
  [[nodiscard]] any_ref relay(const topic_id& id) const;

  [[nodiscard]] const receptionist::handle& receptionist_handle() const noexcept { return receptionist_; }
  [[nodiscard]] actor_kernel::spawn_location here() const;  ///< where the inherited `try_spawn` puts new actors

  // --- for the `topic_registrar` ---

  [[nodiscard]] bool is_subscriber(const any_ref& subscriber) const;
  void unsubscribe_all(const any_ref& subscriber);
  /// Returns the request that registers the topic's relay actor with the receptionist, or nothing if this node has no
  /// relay for the topic.
  [[nodiscard]] std::optional<receptionist::register_> registration(const topic_id& id) const;
  /// Removes and returns the topic's relay actor if no local subscriber needs it any more. Returns null if the topic
  /// has subscribers or has no relay.
  [[nodiscard]] any_ref take_unused_relay(const topic_id& id);

 private:
  struct state {
    subscriber_table table;
    std::map<topic_id, receptionist::register_> relays;  ///< for each topic, its relay actor's registration request
    actor_ref<subscription_changed> registrar;           ///< null before the first subscription
  };

  [[nodiscard]] result<void> ensure_registrar_and_relay(state& locked, const topic_id& id,
                                                        const relay_factory& make_relay);

  const receptionist::handle receptionist_;
  actor_kernel::guarded<state> state_;  // lock order: this lock first, then the actor kernel's locks
};

}  // namespace muster::routing
