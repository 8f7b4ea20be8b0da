#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/base/result.hpp"
#include "muster/receptionist/options.hpp"

namespace muster::routing {

/// Identifies a topic. Two topics with the same name but different message types are independent.
struct topic_id {
  std::string name;
  std::string_view type;  ///< the `message_name` of the topic's message type

  friend auto operator<=>(const topic_id&, const topic_id&) = default;
};

using subscriber_list = std::shared_ptr<const std::vector<any_ref>>;

/// The local subscribers of all topics. The table limits their number according to the receptionist's settings. It does
/// no I/O. Internal to this directory.
class subscriber_table {
 public:
  /// Subscribes an actor to a topic. Adding the same subscription again has no effect. Fails with `limit_exceeded` and
  /// a message that names the limit.
  [[nodiscard]] result<void> add(const topic_id& id, const any_ref& subscriber, const receptionist::settings& limits);
  /// Removes a subscription. Returns false if it did not exist.
  bool remove(const topic_id& id, const any_ref& subscriber);

  [[nodiscard]] std::size_t count(const topic_id& id) const;
  [[nodiscard]] bool contains(const any_ref& subscriber) const { return by_subscriber_.contains(subscriber); }
  [[nodiscard]] std::set<topic_id> topics_of(const any_ref& subscriber) const;
  /// Returns a snapshot of the topic's subscribers, or null if it has none. Calls share one snapshot until the next
  /// change.
  [[nodiscard]] subscriber_list list(const topic_id& id);

 private:
  struct topic_entry {
    std::set<any_ref> subscribers;
    subscriber_list snapshot;
  };

  std::map<topic_id, topic_entry> by_topic_;
  std::unordered_map<any_ref, std::set<topic_id>> by_subscriber_;
  std::size_t total_{0};
};

}  // namespace muster::routing
