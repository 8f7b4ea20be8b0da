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

/// Topics with the same name and different types of message have nothing in common.
struct topic_id {
  std::string name;
  std::string_view type;  ///< the `message_name`

  friend auto operator<=>(const topic_id&, const topic_id&) = default;
};

using subscriber_list = std::shared_ptr<const std::vector<any_ref>>;

/// The subscribers of one node's topics, within the receptionist's bounds. Sans-IO. Internal to this folder.
class subscriber_table {
 public:
  /// Adding twice counts once. Fails with `limit_exceeded` and a message that names the bound.
  [[nodiscard]] result<void> add(const topic_id& id, const any_ref& subscriber, const receptionist::settings& bounds);
  /// Returns false if there was no such subscription.
  bool remove(const topic_id& id, const any_ref& subscriber);

  [[nodiscard]] std::size_t count(const topic_id& id) const;
  [[nodiscard]] bool contains(const any_ref& subscriber) const { return by_subscriber_.contains(subscriber); }
  [[nodiscard]] std::set<topic_id> topics_of(const any_ref& subscriber) const;
  /// A snapshot that is shared until the next change, or null without subscribers.
  [[nodiscard]] subscriber_list list(const topic_id& id);

 private:
  struct audience {
    std::set<any_ref> subscribers;
    subscriber_list snapshot;
  };

  std::map<topic_id, audience> by_topic_;
  std::unordered_map<any_ref, std::set<topic_id>> by_subscriber_;
  std::size_t total_{0};
};

}  // namespace muster::routing
