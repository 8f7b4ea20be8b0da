#include "muster/cluster/registrar.hpp"

#include <algorithm>
#include <span>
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
  // Commit in pieces, so that the node's actor can answer probes between them.
  constexpr std::size_t piece_steps_max = 1024;
  std::vector<step> all = std::exchange(pending_, {});
  if (all.size() <= piece_steps_max) return commit_piece(std::move(all));
  for (std::span<const step> rest{all}; !rest.empty();) {
    const auto piece = rest.first(std::min(rest.size(), piece_steps_max));
    commit_piece({piece.begin(), piece.end()});
    rest = rest.subspan(piece.size());
  }
}

void registrar::commit_piece(std::vector<step> piece) {
  if (piece.empty()) return;
  const auto steps = std::make_shared<const std::vector<step>>(std::move(piece));
  node_->change([steps, count = count_, on_refused = on_refused_](registrations& registrations) {
    for (const step& next : *steps) {
      if (next.is_removal) {
        // If the registration is absent, the node has refused it and subtracted it from the count. `registrar::remove`
        // has subtracted it a second time, so undo that.
        if (!registrations.remove(next.registration.key, next.registration.entry)) {
          count->fetch_add(1, std::memory_order_relaxed);
        }
      } else if (const auto added = registrations.add(next.registration.key, next.registration.entry); !added) {
        count->fetch_sub(1, std::memory_order_relaxed);
        if (*on_refused) (*on_refused)(next.registration, added.error());
      }
    }
  });
}

}  // namespace muster::cluster
