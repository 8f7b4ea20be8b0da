#include "muster/routing/subscriber_table.hpp"

namespace muster::routing {

result<void> subscriber_table::add(const topic_id& id, const any_ref& subscriber,
                                   const receptionist::settings& limits) {
  if (contains(subscriber) && by_subscriber_.at(subscriber).contains(id)) return {};
  const auto reject = [&](std::string_view property_name, std::size_t limit) {
    return fail(errc::limit_exceeded,
                "{} cannot subscribe to the topic '{}': the limit of {} is reached (cluster.receptionist.{}); raise "
                "that property or unsubscribe other actors",
                subscriber, id.name, limit, property_name);
  };
  if (count(id) >= limits.max_subscribers_per_key) {
    return reject("max-subscribers-per-key", limits.max_subscribers_per_key);
  }
  if (total_ >= limits.max_subscribers_total) return reject("max-subscribers-total", limits.max_subscribers_total);
  topic_entry& entry = by_topic_[id];
  entry.subscribers.insert(subscriber);
  entry.snapshot = nullptr;
  by_subscriber_[subscriber].insert(id);
  ++total_;
  return {};
}

bool subscriber_table::remove(const topic_id& id, const any_ref& subscriber) {
  const auto topics = by_subscriber_.find(subscriber);
  if (topics == by_subscriber_.end() || topics->second.erase(id) == 0) return false;
  if (topics->second.empty()) by_subscriber_.erase(topics);
  topic_entry& entry = by_topic_.at(id);
  entry.subscribers.erase(subscriber);
  entry.snapshot = nullptr;
  if (entry.subscribers.empty()) by_topic_.erase(id);
  --total_;
  return true;
}

std::size_t subscriber_table::count(const topic_id& id) const {
  const auto found = by_topic_.find(id);
  return found == by_topic_.end() ? 0 : found->second.subscribers.size();
}

std::set<topic_id> subscriber_table::topics_of(const any_ref& subscriber) const {
  return contains(subscriber) ? by_subscriber_.at(subscriber) : std::set<topic_id>{};
}

subscriber_list subscriber_table::list(const topic_id& id) {
  const auto found = by_topic_.find(id);
  if (found == by_topic_.end()) return nullptr;
  auto& [subscribers, snapshot] = found->second;
  if (!snapshot) snapshot = std::make_shared<std::vector<any_ref>>(subscribers.begin(), subscribers.end());
  return snapshot;
}

}  // namespace muster::routing
