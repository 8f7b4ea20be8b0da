#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/deployment/observation/feed.hpp"
#include "muster/grid/registry/clients/observer_link.hpp"
#include "muster/grid/registry/state/published_state.hpp"
#include "muster/grid/registry/state/requester.hpp"

namespace muster::grid::registry {

/// The observers of this replica's administrative sessions. This class delivers the notifications that
/// `deployment::observation::feed` computes, and drops an observer that fails or falls behind. Any thread may call
/// `set`; call the other functions only on the replica's strand.
class observer_registry {
 public:
  struct ports {
    executor& strand;
    event_log& log;
    daemon::metrics::registry_metrics& metrics;
    std::function<bool(session::session_id)> is_open;
  };

  /// A session's observers, indexed by `deployment::observation::topic`; null where a topic has no observer.
  using links = std::array<std::shared_ptr<observer_link>, deployment::observation::topic_count>;
  using done = std::function<void(const result<void>&)>;

  observer_registry(std::size_t queue_max, ports dependencies);

  /// Replaces all observers of a session. Each observer first gets the complete current state. Fails with `not_found`
  /// if the session has ended.
  void set(requester session, links observers, done answer);
  /// Removes all observers of a session.
  void remove(session::session_id session);

  /// Notifies the observers of one change. `contents` is the catalog just after that change. Unlike other readers,
  /// observers see each change of a committed batch separately.
  void handle_step(const catalog::state& contents) { feed_.handle_catalog(contents); }
  void handle_published(const published_state& state);
  /// Admits new observers and starts deliveries. Do not call it while a batch of changes is applied but not yet
  /// committed: an observer admitted then might see the batch only as a whole, not change by change. That is because
  /// `handle_step` is called only for batches that were applied while the catalog already had an observer.
  void turn();

  [[nodiscard]] const deployment::observation::feed& feed() const noexcept { return feed_; }

 private:
  struct request {
    requester session;
    links observers;
    done answer;
  };

  struct observer {
    requester session;
    deployment::observation::topic topic{};
    std::shared_ptr<observer_link> link;
  };

  void admit(const request& pending);
  void deliver(deployment::observation::delivery delivery);
  void drop(deployment::observation::subscription_id id, std::string_view reason);
  void end_subscription(deployment::observation::subscription_id id);

  ports ports_;
  deployment::observation::feed feed_;
  std::shared_ptr<const replica_list> replicas_;  ///< the replicas last passed to `feed_`
  std::vector<request> requests_;
  std::map<deployment::observation::subscription_id, observer> observers_;
  std::map<session::session_id, std::vector<deployment::observation::subscription_id>> by_session_;
};

}  // namespace muster::grid::registry
