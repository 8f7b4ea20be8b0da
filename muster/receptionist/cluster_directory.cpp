#include "muster/receptionist/cluster_directory.hpp"

#include <utility>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/cluster/readiness.hpp"

namespace muster::receptionist {

namespace {

reachability::state state_of(cluster::registration_news::reach status) noexcept {
  switch (status) {
    case cluster::registration_news::reach::reachable: return reachability::state::reachable;
    case cluster::registration_news::reach::unreachable: return reachability::state::unreachable;
    case cluster::registration_news::reach::gone: return reachability::state::gone;
  }
  return reachability::state::gone;
}

}  // namespace

/// Forwards changes of registrations and of reachability from the cluster node to the receptionist. The node's actor
/// calls it, not the receptionist's actor.
class cluster_directory::listener final : public cluster::registration_observer {
 public:
  explicit listener(gossip::node_id self) noexcept : self_{std::move(self)} {}

  using callback = std::shared_ptr<const std::function<void(directory_update)>>;

  /// Sets the function that receives the updates. A null callback stops the forwarding.
  void set_callback(callback next) {
    callback_.with([&](callback& current) { current.swap(next); });
  }

  void handle_news(const cluster::registration_news& news) override {
    directory_update out;
    for (const gossip::change& change : news.changes) {
      if (change.origin.node != self_) out.changes.push_back(change);
    }
    for (const auto& update : news.nodes) {
      out.reachability_changes.push_back({cluster::to_origin(update.node), state_of(update.state)});
    }
    // Report this node itself as unreachable while it is not serving, which means that `keep_majority` is on and the
    // node cannot confirm a majority. `news.serves` is set only when that state changes. The report uses incarnation 0,
    // because the receptionist identifies its own node that way, even after a rejoin.
    if (news.serves) {
      out.reachability_changes.push_back(
          {{self_, gossip::incarnation{0}},
           *news.serves ? reachability::state::reachable : reachability::state::unreachable});
    }
    if (news.closed) out.closed = directory_update::closing{news.closed->reason, news.closed->is_failure};
    out.reopened = news.reopened;
    out.view = news.view;
    out.followed_keys = news.followed_keys;
    const bool has_rows = !out.changes.empty() || !out.reachability_changes.empty();
    if (has_rows || out.closed || out.reopened || out.view || !out.followed_keys.empty()) notify(std::move(out));
  }

  void notify(directory_update update) const {
    if (const callback on_update = callback_.with([](const callback& current) { return current; })) {
      (*on_update)(std::move(update));
    }
  }

 private:
  const gossip::node_id self_;
  actor_kernel::guarded<callback> callback_;
};

cluster_directory::cluster_directory(std::shared_ptr<cluster::node> cluster_node)
    : node_{std::move(cluster_node)},
      self_{node_->self().name},
      listener_{std::make_shared<listener>(self_)},
      registrar_{node_, [observer = listener_](const gossip::registration& registration, const error& cause) {
                   directory_update out;
                   out.refused.push_back({registration, cause.message});
                   observer->notify(std::move(out));
                 }} {}

cluster_directory::~cluster_directory() = default;

bool cluster_directory::is_same(const directory& other) const noexcept {
  const auto* const typed_other = dynamic_cast<const cluster_directory*>(&other);
  return typed_other != nullptr && typed_other->node_->is_same(*node_);
}

bool cluster_directory::is_open() const {
  const auto phase = node_->members()->phase;
  return phase != cluster::phase::leaving && phase != cluster::phase::ended;
}

cluster::view_state cluster_directory::begin_view() {
  const auto members = node_->members();
  const bool is_alone = members->members.size() == 1 && members->members.front().node == members->self;
  if (is_alone && members->view != cluster::view_state::gathering) return members->view;
  node_->readiness().await(cluster::readiness::need::listings);
  return cluster::view_state::gathering;
}

void cluster_directory::handle_complete_view() { node_->readiness().meet(cluster::readiness::need::listings); }

std::string cluster_directory::why_incomplete() const {
  const auto members = node_->members();
  if (!members->why_ended.empty()) return "it was forced to leave its cluster: " + members->why_ended;
  if (members->phase == cluster::phase::ended) return "it has left its cluster";
  if (!members->why_no_gateway.empty()) return members->why_no_gateway;
  if (members->phase == cluster::phase::joining || is_guest()) return "no seed has answered";
  return members->serves ? "not all members have sent their registrations yet"
                         : "it cannot reach a majority of the members";
}

void cluster_directory::attach(std::function<void(directory_update)> on_update) {
  listener_->set_callback(std::make_shared<const std::function<void(directory_update)>>(std::move(on_update)));
  node_->post([observer = listener_](cluster::registrations& registrations) {
    // Remove any registrations that an earlier receptionist left behind.
    registrations.withdraw_own();
    registrations.observe(observer);
  });
}

void cluster_directory::detach() {
  listener_->set_callback(nullptr);
  // Report the listings as complete. The node waits for this report before it becomes ready, and a stopped receptionist
  // would never send it.
  handle_complete_view();
  node_->post([observer = listener_](cluster::registrations& registrations) {
    registrations.stop_observing(*observer);
    registrations.withdraw_own();
  });
}

}  // namespace muster::receptionist
