#include "muster/grid/deployment/observation/feed.hpp"

#include <utility>

#include "muster/grid/deployment/observation/changes.hpp"

namespace muster::grid::deployment::observation {

subscription_id feed::subscribe(topic subject) {
  const subscription_id id{++last_id_};
  const initial_state initial{subject, std::make_shared<const snapshot>(current_)};
  subscriptions_[id] = {.subject = subject, .waiting = {std::make_shared<const notification>(initial)}};
  ++observer_counts_[static_cast<std::size_t>(subject)];
  ready_to_deliver_.insert(id);
  return id;
}

void feed::unsubscribe(subscription_id id) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end()) return;
  --observer_counts_[static_cast<std::size_t>(found->second.subject)];
  subscriptions_.erase(found);
  ready_to_deliver_.erase(id);
}

void feed::handle_delivered(subscription_id id) {
  const auto found = subscriptions_.find(id);
  if (found == subscriptions_.end()) return;
  found->second.is_delivering = false;
  if (!found->second.waiting.empty()) ready_to_deliver_.insert(id);
}

void feed::handle_catalog(const catalog::state& contents) {
  const auto before = std::exchange(current_.contents, contents);
  enqueue(topic::applications, changes_of(before.applications(), contents.applications(), current_.application_serial));
  if (is_observed(topic::adapters)) enqueue(topic::adapters, changes_of(before.adapters(), contents.adapters()));
  if (is_observed(topic::objects)) enqueue(topic::objects, changes_of(before.objects(), contents.objects()));
}

void feed::handle_nodes(const grid_state& nodes) {
  if (is_observed(topic::nodes)) enqueue(topic::nodes, changes_of(current_.nodes, nodes));
  current_.nodes = nodes;
}

void feed::handle_replicas(replica_hosts replicas, const locator::well_known& own_objects) {
  catalog::object_map objects;
  for (const auto& object : own_objects.objects()) {
    if (!object.is_listed) continue;
    objects.set(catalog::object::make(catalog::interned::make(object.type), object.proxy.content(), /*row_key=*/0));
  }
  if (is_observed(topic::registries)) enqueue(topic::registries, changes_of(current_.replicas, replicas));
  if (is_observed(topic::objects)) enqueue(topic::objects, changes_of(current_.own_objects, objects));
  current_.replicas = std::move(replicas);
  current_.own_objects = std::move(objects);
}

void feed::enqueue(topic subject, const notification_list& changes) {
  if (changes.empty()) return;
  const std::size_t weight = subject == topic::applications ? application_weight : 1;
  for (auto it = subscriptions_.begin(); it != subscriptions_.end();) {
    auto& [id, observer] = *it++;  // advance first: `unsubscribe` may erase this entry
    if (observer.subject != subject) continue;
    if (observer.is_delivering && observer.waiting.size() * weight >= queue_max_) {
      overflowed_.push_back(id);
      unsubscribe(id);
      continue;
    }
    observer.waiting.append_range(changes);
    if (!observer.is_delivering) ready_to_deliver_.insert(id);
  }
}

ready feed::poll_ready() {
  ready effects{.overflowed = std::exchange(overflowed_, {})};
  for (const auto id : ready_to_deliver_) {
    auto& observer = subscriptions_.at(id);
    observer.is_delivering = true;
    effects.deliveries.push_back({id, std::exchange(observer.waiting, {})});
  }
  ready_to_deliver_.clear();
  return effects;
}

}  // namespace muster::grid::deployment::observation
