#include "muster/receptionist/cluster_store.hpp"

#include <utility>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/cluster/readiness.hpp"

namespace muster::receptionist {

/// Forwards changes of registrations and of reachability from the cluster node to the receptionist. The node's actor
/// calls it, not the receptionist's actor.
class cluster_store::listener final : public cluster::registration_observer {
 public:
  explicit listener(gossip::node_id self) noexcept : self_{std::move(self)} {}

  using callback = std::shared_ptr<const std::function<void(store_update)>>;

  /// Sets the function that receives the updates. A null callback stops the forwarding.
  void set_callback(callback next) {
    callback_.with([&](callback& current) { current.swap(next); });
  }

  void handle_update(const cluster::registration_update& update) override {
    store_update out{update};
    // Drop what the receptionist would ignore, so that it does not take a turn for nothing.
    std::erase_if(out.registrations.changes, [&](const gossip::change& change) { return change.origin.node == self_; });
    out.registrations.new_identity.reset();
    if (!out.registrations.empty()) notify(std::move(out));
  }

  void notify(store_update update) const {
    if (const callback on_update = callback_.with([](const callback& current) { return current; })) {
      (*on_update)(std::move(update));
    }
  }

 private:
  const gossip::node_id self_;
  actor_kernel::guarded<callback> callback_;
};

cluster_store::cluster_store(std::shared_ptr<cluster::node> cluster_node)
    : node_{std::move(cluster_node)},
      self_{node_->self().name},
      listener_{std::make_shared<listener>(self_)},
      registrar_{node_, [observer = listener_](const gossip::registration& registration, const error& cause) {
                   store_update out;
                   out.refused.push_back({registration, cause.message});
                   observer->notify(std::move(out));
                 }} {}

cluster_store::~cluster_store() = default;

bool cluster_store::is_same(const registration_store& other) const noexcept {
  const auto* const typed_other = dynamic_cast<const cluster_store*>(&other);
  return typed_other != nullptr && typed_other->node_->is_same(*node_);
}

bool cluster_store::is_open() const {
  const auto phase = node_->members()->phase;
  return phase != cluster::phase::leaving && phase != cluster::phase::ended;
}

cluster::view_state cluster_store::begin_view() {
  const auto members = node_->members();
  const bool is_alone = members->members.size() == 1 && members->members.front().node == members->self;
  if (is_alone && members->view != cluster::view_state::gathering) return members->view;
  node_->readiness().await(cluster::readiness::need::listings);
  return cluster::view_state::gathering;
}

void cluster_store::handle_complete_view() { node_->readiness().meet(cluster::readiness::need::listings); }

std::string cluster_store::why_incomplete() const {
  const auto members = node_->members();
  if (!members->why_ended.empty()) return "it was forced to leave its cluster: " + members->why_ended;
  if (members->phase == cluster::phase::ended) return "it has left its cluster";
  if (!members->why_no_gateway.empty()) return members->why_no_gateway;
  if (members->phase == cluster::phase::joining || is_guest()) return "no seed has answered";
  return members->serves ? "not all members have sent their registrations yet"
                         : "it cannot reach a majority of the members";
}

void cluster_store::attach(std::function<void(store_update)> on_update) {
  listener_->set_callback(std::make_shared<const std::function<void(store_update)>>(std::move(on_update)));
  node_->post([observer = listener_](cluster::registrations& registrations) {
    // Remove any registrations that an earlier receptionist left behind.
    registrations.withdraw_own();
    registrations.observe(observer);
  });
}

void cluster_store::detach() {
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
