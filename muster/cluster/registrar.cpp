#include "muster/cluster/registrar.hpp"

#include <utility>

#include "muster/gossip/own_bounds.hpp"

namespace muster::cluster {

result<void> registrar::add(const gossip::shared_text& key, const gossip::entry& entry) {
  if (auto valid = gossip::check_own_bounds(node_->bounds(), key, entry, count_->load(std::memory_order_relaxed));
      !valid) {
    return valid;
  }
  count_->fetch_add(1, std::memory_order_relaxed);
  pending_.push_back({{key, entry}, /*is_removal=*/false});
  return {};
}

void registrar::remove(const gossip::shared_text& key, const gossip::entry& entry) {
  count_->fetch_sub(1, std::memory_order_relaxed);
  pending_.push_back({{key, entry}, /*is_removal=*/true});
}

void registrar::commit() {
  if (pending_.empty()) return;
  const auto steps = std::make_shared<const std::vector<step>>(std::exchange(pending_, {}));
  node_->change([steps, count = count_, on_refused = on_refused_](registrations& registrations) {
    for (const step& step : *steps) {
      if (step.is_removal) {
        // If the registration is absent, the node has refused it and subtracted it from the count. `registrar::remove`
        // has subtracted it a second time, so undo that.
        if (!registrations.remove(step.registration.key, step.registration.entry)) {
          count->fetch_add(1, std::memory_order_relaxed);
        }
      } else if (const auto added = registrations.add(step.registration.key, step.registration.entry); !added) {
        count->fetch_sub(1, std::memory_order_relaxed);
        if (*on_refused) (*on_refused)(step.registration, added.error());
      }
    }
  });
}

}  // namespace muster::cluster
