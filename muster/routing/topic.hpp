#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/room.hpp"
#include "muster/message/required.hpp"
#include "muster/receptionist/early_messages.hpp"
#include "muster/receptionist/service_host.hpp"
#include "muster/routing/local_topics.hpp"

namespace muster {

/// Publishes messages to all subscribers in the cluster, and sends each message only once to each node that has
/// subscribers. A subscriber gets each message at most once, and gets the messages of one publisher in order.
///
///     muster::topic<price> prices{node, "prices"};
///     auto subscribed = prices.subscribe(ticker);
///     prices.publish(price{...});
///
/// This object is only a handle. All handles with the same name and type refer to the same topic, and subscriptions
/// outlive the handles. Any thread may use a handle, and no call waits for a subscriber or a node.
template <std::copy_constructible T>
class topic {
 public:
  /// Creates a handle to the topic `name`. Throws `refused` unless the name has 1 to 256 bytes.
  topic(const service_host& node, std::string_view name) : topic{node.receptionist(), name} {}
  /// The same, for a program that has started the receptionist itself.
  topic(const receptionist::handle& services, std::string_view name)
      : key_{routing::relay_key(name)},
        id_{std::string{name}, message_name<T>},
        topics_{routing::local_topics::for_receptionist(services)} {
    message::require_sendable<T>();
    static_assert(named_message<T>,
                  "the message type of a topic needs a muster::message_name, even if it is a variant");
  }

  /// Sends the message to every node with subscribers, and returns the number of nodes to which it was sent. If a
  /// node's queue is full, that copy becomes a dead letter. A message without subscribers is not a dead letter. If this
  /// node is still in its initial sync, the nodes that it discovers later also get the message, but are not
  /// counted. The message is buffered for those nodes, and becomes a dead letter if the buffer is full, if the
  /// initial sync takes more than 5 s, or if it ends with an incomplete listing that has no subscribers.
  std::size_t publish(const T& content) const {
    if (const auto count = try_publish_early(content)) return *count;
    std::size_t count = 0;
    for_each_relay([&](const actor_ref<T>& relay) {
      count += actor_kernel::refs::tell(relay, T(content)) == actor_kernel::tell_outcome::accepted ? 1U : 0U;
    });
    return count;
  }
  /// Like `publish`, but if `has_room` is false, it sends nothing and fails with `limit_exceeded`, so the call is safe
  /// to retry. It also fails if there are nodes with subscribers, but none has accepted the message.
  [[nodiscard]] result<std::size_t> try_publish(const T& content) const {
    if (!has_room()) {
      return fail(errc::limit_exceeded,
                  "the message was not published, because a queue of the topic '{}' is full; try again later", name());
    }
    if (const auto count = try_publish_early(content)) return *count;
    std::size_t count = 0;
    result<void> outcome;
    for_each_relay([&](const actor_ref<T>& relay) {
      outcome =
          actor_kernel::to_result(actor_kernel::refs::tell(relay, T(content)), *actor_kernel::refs::target(relay));
      count += outcome ? 1U : 0U;
    });
    return count > 0 || outcome ? result<std::size_t>{count} : fail(std::move(outcome).error());
  }
  /// Whether every node with subscribers can take a message now. To wait for that, see actor/room.hpp.
  [[nodiscard]] bool has_room() const { return !backpressure(); }
  /// The number of reachable nodes that are known to have subscribers.
  [[nodiscard]] std::size_t node_count() const {
    return for_each_relay([](const actor_ref<T>&) {});
  }

  /// Subscribes a local actor until it stops or unsubscribes. Subscribing again has no effect. Messages published on
  /// this node reach the actor immediately. A publisher on another node must first learn that this node has
  /// subscribers, so the actor may miss that publisher's first messages. The errors are:
  /// - `limit_exceeded`: there are too many subscribers (see `receptionist::options`); the error names the limit.
  /// - `invalid_argument`: the ref is null, stopped or remote.
  /// - `unavailable`: the actor system is stopping.
  /// - `unsupported`: the node is a guest.
  [[nodiscard]] result<void> subscribe(const actor_ref<T>& subscriber) const {
    return topics_->subscribe(id_, subscriber, [this](const spawn_options& options) { return spawn_relay(options); });
  }
  /// Ends the actor's subscription. A message that was already published may still arrive.
  void unsubscribe(const any_ref& subscriber) const { topics_->unsubscribe(id_, subscriber); }

  [[nodiscard]] const std::string& name() const noexcept { return id_.name; }

  /// Internal: says what a publisher must wait for. Returns nothing if there is room.
  [[nodiscard]] std::optional<actor_kernel::wait_key> backpressure() const {
    const receptionist::handle& services = topics_->receptionist_handle();
    if (!services.early().has_room() && services.is_syncing(key_)) return services.early().room_wait_key(key_);
    std::optional<actor_kernel::wait_key> blocker;
    for_each_relay([&](const actor_ref<T>& relay) {
      if (!blocker) blocker = actor_kernel::refs::target(relay)->backpressure();
    });
    return blocker;
  }
  /// Internal: a publisher also waits in this queue, because the node that holds it back may lose its subscribers.
  [[nodiscard]] actor_kernel::wait_key listing_wait_key() const {
    return topics_->receptionist_handle().early().listing_wait_key(key_, actor_kernel::type_of<T>,
                                                                   receptionist::early_messages::awaited::room);
  }

 private:
  class early_target;

  /// While the node is in its initial sync, publishes through `early_messages` and returns the number of copies.
  /// Otherwise flushes the buffered messages and returns nullopt; the caller must then send to the relays itself.
  [[nodiscard]] std::optional<std::size_t> try_publish_early(const T& content) const {
    const receptionist::handle& services = topics_->receptionist_handle();
    if (!services.is_syncing(key_)) {
      services.early().handle_receiver(key_, actor_kernel::type_of<T>);
      return std::nullopt;
    }
    const auto send = [content](const any_ref& relay) {
      return actor_kernel::refs::tell(receptionist::ref_for<T>(relay), T(content)) ==
             actor_kernel::tell_outcome::accepted;
    };
    return services.early().send_to_all(std::make_unique<early_target>(*this), send);
  }

  // Each node with subscribers has a *relay*: an actor that copies the topic's messages to the subscribers on its node.
  template <typename Visit>
  std::size_t for_each_relay(const Visit& visit) const {
    std::size_t count = 0;
    const auto listed_relays = topics_->receptionist_handle().lookup(key_).refs;
    for (const actor_ref<T>& relay : listed_relays) {
      if (!relay.is_remote()) continue;
      visit(relay);
      ++count;
    }
    // Get the actor that relays to this node's subscribers directly, because the receptionist lists it only some time
    // after `subscribe`.
    if (const auto relay = receptionist::ref_for<T>(topics_->relay(id_))) {
      visit(relay);
      ++count;
    }
    return count;
  }

  [[nodiscard]] result<receptionist::register_> spawn_relay(const spawn_options& options) const {
    auto relay = topics_->try_spawn<T>(options, [topics = topics_, id = id_](const T& content) {
      const routing::subscriber_list subscribers = topics->subscribers(id);
      if (!subscribers) return;
      for (const any_ref& subscriber : *subscribers) {
        if (!subscriber.is_stopped()) receptionist::ref_for<T>(subscriber).tell(content);
      }
    });
    if (!relay) return fail(std::move(relay).error());
    return receptionist::register_{key_, *std::move(relay)};
  }

  service_key<T> key_;
  routing::topic_id id_;
  std::shared_ptr<routing::local_topics> topics_;
};

template <std::copy_constructible T>
class topic<T>::early_target final : public receptionist::early_messages::target {
 public:
  explicit early_target(const topic& source) : target{source.key_, actor_kernel::type_of<T>}, topic_{source} {}

  [[nodiscard]] bool is_syncing() const override { return topic_.topics_->receptionist_handle().is_syncing(key); }
  [[nodiscard]] bool may_drop() const override { return topic_.topics_->receptionist_handle().is_complete(key); }
  [[nodiscard]] std::vector<any_ref> receivers() const override {
    std::vector<any_ref> relays;
    topic_.for_each_relay([&](const any_ref& relay) { relays.push_back(relay); });
    return relays;
  }
  void publish_unrouted() const override { topic_.topics_->receptionist_handle().publish_unrouted(type); }

 private:
  const topic topic_;
};

}  // namespace muster
