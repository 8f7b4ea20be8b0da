#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "muster/base/strong.hpp"
#include "muster/grid/deployment/observation/notification.hpp"
#include "muster/grid/locator/well_known.hpp"

namespace muster::grid::deployment::observation {

/// Identifies a subscription. An id is never reused.
using subscription_id = strong<struct observer_subscription_tag, std::uint64_t>;

/// Notifications for one observer. The caller sends them in order, and then calls `feed::handle_delivered`.
struct delivery {
  subscription_id subscription;
  notification_list notifications;
};

/// The result of `feed::poll_ready`: the work that the caller must do next.
struct ready {
  std::vector<subscription_id> overflowed{};  ///< subscriptions that ended because their queues were full
  std::vector<delivery> deliveries{};
};

/// Turns the successive states of one replica into a queue of notifications for each observer: first the whole state
/// (`initial_state`), then each change once and in order. It does no I/O. Only the replica's strand (the thread that
/// owns the replica's state) may call it.
///
/// An observer has at most one delivery in progress. Changes that happen meanwhile wait, and form its next delivery.
class feed {
 public:
  /// A queued change of an application keeps the old and the new descriptor in memory. So it takes this many places in
  /// an observer's queue, whereas any other change takes one.
  static constexpr std::size_t application_weight = 100;

  /// Each observer's queue has `queue_max` places. If a change finds the queue full, the subscription ends. This limit
  /// applies only while a delivery to that observer is in progress.
  explicit feed(std::size_t queue_max) noexcept : queue_max_{queue_max} {}

  [[nodiscard]] subscription_id subscribe(topic subject);
  /// The next two functions ignore a subscription that has ended.
  void unsubscribe(subscription_id id);
  void handle_delivered(subscription_id id);

  // The next three functions compare the new state with the previous one, and queue the differences. They skip topics
  // without observers, except for applications, because `application_serial` must count every change.
  void handle_catalog(const catalog::state& contents);
  void handle_nodes(const grid_state& nodes);
  /// `own_objects` are the registry's own well-known objects, such as its locator. They depend on the active replicas.
  void handle_replicas(replica_hosts replicas, const locator::well_known& own_objects);

  [[nodiscard]] ready poll_ready();

  [[nodiscard]] bool is_observed(topic subject) const noexcept {
    return observer_counts_[static_cast<std::size_t>(subject)] != 0;
  }
  /// Counts the changes of applications. Application observers get this number with each change, and
  /// `AdminSession::startUpdate` returns it.
  [[nodiscard]] std::int32_t application_serial() const noexcept { return current_.application_serial; }

 private:
  struct subscription {
    topic subject{};
    notification_list waiting{};
    bool is_delivering{false};
  };

  void enqueue(topic subject, const notification_list& changes);

  std::size_t queue_max_;
  snapshot current_;
  std::map<subscription_id, subscription> subscriptions_;
  std::array<std::size_t, topic_count> observer_counts_{};
  std::set<subscription_id> ready_to_deliver_;  ///< subscriptions with queued notifications and no delivery in progress
  std::vector<subscription_id> overflowed_;
  std::uint64_t last_id_{0};
};

}  // namespace muster::grid::deployment::observation
