#include "sim/peers/listing_checker.hpp"

#include "muster/cluster/identity.hpp"
#include "sim/digest.hpp"
#include "sim/peers/ledger.hpp"

namespace muster::sim::peers {

using receptionist::listing_table;
using receptionist::row;
using receptionist::snapshot_ptr;

std::uint64_t hash_of_row(std::string_view key, const listing_checker::row_id& id) {
  const auto& [origin, entry] = id;
  digest hasher;
  hasher.add(origin.node.view());
  hasher.add(origin.incarnation.value());
  hasher.add(hash_of_registration({gossip::shared_text{key}, entry}));
  return hasher.value();
}

namespace {

/// A *row* is one registration in a listing. Returns what the row adds to the listing's checksum. The arbitrary factor
/// makes the checksum depend on reachability.
std::uint64_t row_checksum(std::uint64_t hash, bool is_reachable) { return is_reachable ? hash : hash * 3; }

}  // namespace

// --- inputs ---

void listing_checker::apply_change(const any_key& key, const row_id& id, bool vanished) {
  expected_listing& listing = listings_[key];
  const bool is_listed = listing.rows.contains(id);
  require(is_listed == vanished, "{} of {} under '{}' {}", id.second.path, id.first, key,
          vanished ? "vanishes but was not listed" : "appears but was already listed");
  if (is_listed != vanished) return;
  const std::uint64_t hash = hash_of_row(key.id(), id);
  listing.sum.reset();
  if (vanished) {
    listing.rows.erase(id);
  } else {
    listing.rows.emplace(id, hash);
  }
  auto& count = row_counts_[id.first];
  count += vanished ? 0 - std::size_t{1} : 1;
  if (count == 0) row_counts_.erase(id.first);
  if (id.first != own_origin_) remote_sum_ += vanished ? 0 - hash : hash;
  changed_keys_.insert(key);
}

void listing_checker::set_reachability(const gossip::origin_id& origin, bool is_unreachable) {
  const bool has_changed = is_unreachable ? unreachable_.insert(origin).second : unreachable_.erase(origin) > 0;
  if (!has_changed) return;
  for (auto& [key, listing] : listings_) {
    listing.sum.reset();
    changed_keys_.insert(key);
  }
}

void listing_checker::on_local_change(const any_key& key, const gossip::entry& entry, bool is_withdrawn) {
  apply_change(key, {own_origin_, entry}, is_withdrawn);
}

void listing_checker::on_store_update(const receptionist::store_update& update) {
  for (const gossip::change& item : update.registrations.changes) {
    if (item.origin.node != own_origin_.node) apply_change(any_key{item.key}, {item.origin, item.entry}, item.vanished);
  }
  using reach = cluster::registration_update::reach;
  for (const auto& change : update.registrations.nodes) {
    const gossip::origin_id origin = cluster::to_origin(change.node);
    set_reachability(origin, change.state == reach::unreachable);
    require(change.state != reach::gone || !row_counts_.contains(origin),
            "{} is gone, but {} of its registrations are still listed", origin,
            row_counts_.contains(origin) ? row_counts_.at(origin) : 0);
  }
  if (expected_sums_.empty()) return on_violation_("the receptionist got an update that its node did not produce");
  require(expected_sums_.front() == remote_sum_,
          "the receptionist's listings differ from the updates that its node has produced");
  expected_sums_.pop_front();
}

// --- outputs ---

std::uint64_t listing_checker::checksum_of(const snapshot_ptr& rows) {
  if (!rows) return 0;
  if (rows == cached_rows_) return cached_sum_;
  std::uint64_t sum = 0;
  std::size_t count = 0;
  const row* previous = nullptr;
  rows->for_each([&](const row& row) {
    const row_id id{row.origin->is_own ? own_origin_ : row.origin->id, {row.path, row.incarnation, row.type}};
    sum += row_checksum(hash_of_row(rows->key().view(), id), rows->is_reachable(row));
    require(previous == nullptr || *previous < row, "the listing of '{}' is not in order", rows->key());
    previous = &row;
    ++count;
  });
  require(count > 0 && count == rows->size(), "the listing of '{}' reports {} rows but has {}", rows->key(),
          rows->size(), count);
  cached_rows_ = rows;
  cached_sum_ = sum;
  return sum;
}

std::uint64_t listing_checker::expected_checksum_of(const any_key& key) {
  const auto found = listings_.find(key);
  if (found == listings_.end()) return 0;
  auto& [rows, sum] = found->second;
  if (!sum) {
    sum = 0;
    for (const auto& [id, hash] : rows) *sum += row_checksum(hash, !unreachable_.contains(id.first));
  }
  return *sum;
}

void listing_checker::on_find(const any_key& key, const snapshot_ptr& rows) {
  require(checksum_of(rows) == expected_checksum_of(key), "the result of finding '{}' differs from the registrations",
          key);
}

void listing_checker::on_subscribed(const any_key& key, subscriber_id subscriber,
                                    const listing_table::subscribe_result& outcome) {
  auto& subscribers = last_listings_[key];
  const auto& bounds = settings_.subscriber_bounds;
  const bool is_over_key_limit = subscribers.size() >= bounds.subscribers_per_key_max;
  const bool is_over_total_limit = subscriptions_ >= bounds.subscribers_total_max;
  listing_table::outcome expected = listing_table::outcome::subscribed;
  if (subscribers.contains(subscriber)) {
    expected = listing_table::outcome::already_subscribed;
  } else if (is_over_key_limit) {
    expected = listing_table::outcome::over_key_limit;
  } else if (is_over_total_limit) {
    expected = listing_table::outcome::over_total_limit;
  }
  require(outcome.status == expected, "subscriber {} of '{}' is answered {} instead of {}", subscriber, key,
          static_cast<int>(outcome.status), static_cast<int>(expected));
  if (outcome.status == listing_table::outcome::over_key_limit ||
      outcome.status == listing_table::outcome::over_total_limit) {
    return;
  }
  subscriptions_ += outcome.status == listing_table::outcome::subscribed ? 1 : 0;
  on_find(key, outcome.rows);
  subscribers[subscriber] = checksum_of(outcome.rows);
  ++listings_sent_;
}

void listing_checker::on_unsubscribed(const any_key& key, subscriber_id subscriber) {
  subscriptions_ -= last_listings_[key].erase(subscriber);
}

void listing_checker::on_listing_sent(const any_key& key, subscriber_id subscriber, const snapshot_ptr& rows) {
  const auto subscription = last_listings_[key].find(subscriber);
  if (subscription == last_listings_[key].end()) {
    on_violation_(fmt::format("{} got a listing of '{}' without subscribing to it", subscriber, key));
    return;
  }
  const std::uint64_t sum = checksum_of(rows);
  require(sum == expected_checksum_of(key), "subscriber {} of '{}' got a listing that differs from the registrations",
          subscriber, key);
  require(sum != subscription->second, "subscriber {} of '{}' got the same listing twice", subscriber, key);
  subscription->second = sum;
  ++listings_sent_;
}

void listing_checker::on_turn(const receptionist::snapshot_table& published) {
  for (const any_key& key : std::exchange(changed_keys_, {})) {
    const std::uint64_t sum = checksum_of(published.find(key));
    require(sum == expected_checksum_of(key), "the published listing of '{}' differs from the registrations", key);
    for (const auto& [subscriber, last_hash] : last_listings_[key]) {
      require(last_hash == sum, "subscriber {} of '{}' has a listing that differs from the published one", subscriber,
              key);
    }
  }
}

void listing_checker::check_all(const receptionist::snapshot_table& published) {
  for (std::size_t i = 0; i < settings_.keys; ++i) changed_keys_.insert(any_key{key_of(i)});
  on_turn(published);
}

}  // namespace muster::sim::peers
