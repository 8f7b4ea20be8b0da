#include "sim/peers/receptionist_driver.hpp"

#include <string>
#include <utility>

#include "muster/cluster/identity.hpp"

namespace muster::sim::peers {

using receptionist::listing_table;

namespace {

actor_address address_of_row(const receptionist::row& row) {
  return {cluster::to_node(row.origin->id), std::string{row.path.view()}, actor_incarnation{row.incarnation}};
}

}  // namespace

receptionist_driver::receptionist_driver(const scenario& settings, gossip::node_id own_node, sabotage defect,
                                         prng& random, listing_checker& checker)
    : settings_{settings},
      defect_{defect},
      random_{random},
      checker_{checker},
      published_{std::make_shared<receptionist::snapshot_table>()},
      table_{settings.subscriber_bounds, published_, std::move(own_node), /*resolver=*/nullptr} {}

void receptionist_driver::add(const any_key& key, const gossip::entry& entry) {
  if (table_.has_own(key, entry) || own_.size() >= settings_.node_options.gossip.registrations_per_origin_max) return;
  const gossip::registration registration{key.text(), entry};
  changes_.push_back({registration, /*removes=*/false, ++last_change_number_});
  last_added_[registration] = last_change_number_;
  own_.insert(registration);
  checker_.on_local_change(key, entry, /*is_withdrawn=*/false);
  (void)table_.add_own(key, entry);
}

void receptionist_driver::remove(const any_key& key, const gossip::entry& entry) {
  if (!table_.remove_own(key, entry)) return;
  const gossip::registration registration{key.text(), entry};
  checker_.on_local_change(key, entry, /*is_withdrawn=*/true);
  own_.erase(registration);
  if (defect_ == sabotage::forgets_withdrawals && random_.chance(1, 20)) return;
  changes_.push_back({registration, /*removes=*/true, ++last_change_number_});
}

void receptionist_driver::handle_refusal(const registration_change& change) {
  // The registration may have been withdrawn, or registered again, since this change was passed to the cluster node.
  if (last_added_[change.registration] != change.number || own_.erase(change.registration) == 0) return;
  checker_.on_local_change(any_key{change.registration.key}, change.registration.entry, /*is_withdrawn=*/true);
  (void)table_.remove_own(any_key{change.registration.key}, change.registration.entry);
}

void receptionist_driver::subscribe(const any_key& key, subscriber_id subscriber) {
  const listing_table::subscribe_result outcome = table_.subscribe(key, subscriber);
  checker_.on_subscribed(key, subscriber, outcome);
  if (outcome.status == listing_table::outcome::subscribed) subscriptions_.emplace(key, subscriber);
}

void receptionist_driver::unsubscribe(const any_key& key, subscriber_id subscriber) {
  if (!table_.unsubscribe(key, subscriber)) return;
  checker_.on_unsubscribed(key, subscriber);
  subscriptions_.erase({key, subscriber});
}

void receptionist_driver::forget(subscriber_id subscriber) {
  table_.forget(subscriber);
  std::erase_if(subscriptions_, [&](const auto& entry) {
    if (entry.second != subscriber) return false;
    checker_.on_unsubscribed(entry.first, subscriber);
    return true;
  });
}

void receptionist_driver::find(const any_key& key) { checker_.on_find(key, table_.current(key)); }

void receptionist_driver::handle(const receptionist::store_update& update) {
  checker_.on_store_update(update);
  table_.handle(update);
  for (const auto& change : update.registrations.nodes) {
    if (change.state == cluster::registration_update::reach::reachable) continue;
    known_origins_.erase(cluster::to_origin(change.node));
  }
  for (const gossip::change& change : update.registrations.changes) {
    const bool is_addition = !change.vanished;
    if (is_addition && !known_origins_.contains(change.origin)) remote_additions_.push_back(change);
  }
}

std::optional<actor_address> receptionist_driver::pick_reachable(const any_key& key, std::string_view name) {
  const receptionist::snapshot_ptr rows = published_->find(key);
  std::vector<actor_address> candidates;
  if (rows) {
    rows->for_each([&](const receptionist::row& row) {
      const bool matches_name = name.empty() || row.origin->id.node.view() == name;
      if (matches_name && !row.origin->is_own && rows->is_reachable(row)) candidates.push_back(address_of_row(row));
    });
  }
  if (candidates.empty()) return std::nullopt;
  return candidates[random_.below(candidates.size())];
}

std::vector<actor_address> receptionist_driver::take_actors_of_new_nodes() {
  std::vector<actor_address> out;
  for (const gossip::change& change : std::exchange(remote_additions_, {})) {
    if (known_origins_.contains(change.origin)) continue;
    const receptionist::snapshot_ptr rows = published_->find(any_key{change.key});
    if (!rows) continue;
    rows->for_each([&](const receptionist::row& row) {
      if (row.origin->is_own || row.origin->id != change.origin || !rows->is_reachable(row)) return;
      if (known_origins_.insert(change.origin).second) out.push_back(address_of_row(row));
    });
  }
  return out;
}

std::vector<receptionist_driver::registration_change> receptionist_driver::end_turn() {
  for (const listing_table::notice& notice : table_.poll_notices()) {
    for (const auto& [subscriber, previous] : notice.to) {
      if (defect_ == sabotage::withholds_listings && random_.chance(1, 50)) continue;
      checker_.on_listing_sent(notice.key, subscriber, notice.rows);
      if (defect_ == sabotage::repeats_listings && random_.chance(1, 50)) {
        checker_.on_listing_sent(notice.key, subscriber, notice.rows);
      }
    }
  }
  checker_.on_turn(*published_);
  return std::exchange(changes_, {});
}

}  // namespace muster::sim::peers
