#include "muster/grid/registry/clients/observer_registry.hpp"

#include <utility>

namespace muster::grid::registry {

observer_registry::observer_registry(std::size_t queue_max, ports dependencies)
    : ports_{std::move(dependencies)}, feed_{queue_max} {}

void observer_registry::set(requester session, links observers, done answer) {
  const auto pending = std::make_shared<request>(request{std::move(session), std::move(observers), std::move(answer)});
  const auto posted = ports_.strand.try_post([this, pending] { requests_.push_back(std::move(*pending)); });
  if (!posted) pending->answer(posted);
}

void observer_registry::remove(session::session_id session) {
  const auto found = by_session_.find(session);
  if (found == by_session_.end()) return;
  for (const auto id : found->second) end_subscription(id);
  by_session_.erase(found);
}

void observer_registry::handle_published(const published_state& state) {
  feed_.handle_catalog(state.view.state);
  feed_.handle_nodes(state.nodes);
  if (state.replicas == replicas_) return;
  replicas_ = state.replicas;
  deployment::observation::replica_hosts hosts;
  for (const auto& replica : replicas_->replicas) hosts.emplace(replica.published.name, replica.host);
  feed_.handle_replicas(std::move(hosts), *state.view.builtins);
}

void observer_registry::turn() {
  for (const auto& pending : std::exchange(requests_, {})) admit(pending);
  auto effects = feed_.poll_ready();
  for (const auto id : effects.overflowed) {
    drop(id,
         "the observer was unsubscribed, because it does not keep up, and its queue is full "
         "(Muster.Registry.ObserverQueueMax)");
  }
  for (auto& delivery : effects.deliveries) deliver(std::move(delivery));
}

void observer_registry::admit(const request& pending) {
  if (!ports_.is_open(pending.session.id)) return pending.answer(fail(errc::not_found, "the session has ended"));
  remove(pending.session.id);
  for (std::size_t index = 0; index < pending.observers.size(); ++index) {
    if (!pending.observers[index]) continue;
    const auto topic = static_cast<deployment::observation::topic>(index);
    const auto id = feed_.subscribe(topic);
    observers_.emplace(id, observer{pending.session, topic, pending.observers[index]});
    by_session_[pending.session.id].push_back(id);
  }
  ports_.metrics.observers.set_count(observers_.size());
  pending.answer({});
}

void observer_registry::deliver(deployment::observation::delivery delivery) {
  auto on_done = [this, id = delivery.subscription](const result<void>& outcome) {
    ports_.strand.post(
        [this, id, outcome] { outcome ? feed_.handle_delivered(id) : drop(id, outcome.error().message); });
  };
  observers_.at(delivery.subscription).link->deliver(std::move(delivery.notifications), on_done);
}

void observer_registry::drop(deployment::observation::subscription_id id, std::string_view reason) {
  const auto found = observers_.find(id);
  if (found == observers_.end()) return;
  const auto dropped = found->second;
  end_subscription(id);
  ports_.metrics.observers_dropped.add();
  ports_.log.write(event{severity::warning, "observer_dropped"}
                       .with("topic", deployment::observation::to_string(dropped.topic))
                       .with("user", dropped.session.user)
                       .with("address", dropped.session.address)
                       .with("message", reason));
}

void observer_registry::end_subscription(deployment::observation::subscription_id id) {
  const auto found = observers_.find(id);
  if (found == observers_.end()) return;
  found->second.link->close();
  observers_.erase(found);
  feed_.unsubscribe(id);
  ports_.metrics.observers.set_count(observers_.size());
}

}  // namespace muster::grid::registry
