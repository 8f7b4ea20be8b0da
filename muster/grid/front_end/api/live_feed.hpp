#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "muster/grid/front_end/api/routes.hpp"

namespace muster::grid::front_end::api {

/// The server-sent events of `/api/v1/stream`: a full snapshot of the grid (the "picture"), and then its changes. Each
/// event is encoded once for all subscribers, so none has secrets. Owned by one strand.
class live_feed {
 public:
  using event_text = std::shared_ptr<const std::string>;
  /// Sends an event to one client, and must not block. Returns false to end the subscription.
  using subscriber = std::function<bool(const event_text&)>;

  explicit live_feed(backend replica) : replica_{std::move(replica)} {}

  void subscribe(subscriber send) { newcomers_.push_back(std::move(send)); }

  /// Starts a refresh if one is due. Call it after each turn of the strand. Returns the deadline for the next call.
  [[nodiscard]] instant turn();

 private:
  void refresh(boost::json::array replicas);
  [[nodiscard]] boost::json::object take_differences(boost::json::array replicas);
  void broadcast(const event_text& event);

  backend replica_;
  executor& strand_{replica_.strand};
  std::vector<subscriber> subscribers_;
  std::vector<subscriber> newcomers_;  ///< new subscribers, which get the full snapshot at the next refresh
  instant refresh_at_{};
  instant heartbeat_at_{};
  std::shared_ptr<const registry::published_state> shown_;
  boost::json::object snapshot_;  ///< the current snapshot, keyed by collection and then by item
  event_text snapshot_event_;     ///< caches the encoded `snapshot_`; null after a change
};

}  // namespace muster::grid::front_end::api
