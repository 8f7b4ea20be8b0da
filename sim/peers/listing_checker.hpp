#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "muster/receptionist/listing_table.hpp"
#include "sim/peers/scenario.hpp"

namespace muster::sim::peers {

using receptionist::subscriber_id;

/// Checks one receptionist against a model that uses plain sets:
///
/// 1. The listings contain exactly the local registrations and the remote ones that the cluster node has reported. They
///    also show the reported reachability.
/// 2. A subscriber gets a listing when it subscribes and whenever the listing changes, and at no other time.
/// 3. No registration of a departed node is listed.
/// 4. The number of subscriptions stays within its limits. A subscription is rejected only if it would exceed one.
class listing_checker {
 public:
  /// A *row* is one registration in a listing. For a local registration, the `origin_id` has incarnation 0.
  using row_id = std::pair<gossip::origin_id, gossip::entry>;

  listing_checker(const scenario& settings, gossip::node_id own_node, std::function<void(std::string)> on_violation)
      : settings_{settings},
        own_origin_{std::move(own_node), gossip::incarnation{0}},
        on_violation_{std::move(on_violation)} {}

  /// The cluster node has produced an update for the receptionist. After that update, the hashes of all remote rows
  /// must add up to `sum`. The matching call of `on_store_update` checks this.
  void expect_remote_sum(std::uint64_t sum) { expected_sums_.push_back(sum); }

  void on_local_change(const any_key& key, const gossip::entry& entry, bool is_withdrawn);
  void on_store_update(const receptionist::store_update& update);
  void on_subscribed(const any_key& key, subscriber_id subscriber,
                     const receptionist::listing_table::subscribe_result& outcome);
  void on_unsubscribed(const any_key& key, subscriber_id subscriber);
  void on_find(const any_key& key, const receptionist::snapshot_ptr& rows);
  void on_listing_sent(const any_key& key, subscriber_id subscriber, const receptionist::snapshot_ptr& rows);
  /// Called when the receptionist has handled a batch of inputs and notified its subscribers.
  void on_turn(const receptionist::snapshot_table& published);

  /// Compares all published listings with the model. Takes O(rows).
  void check_all(const receptionist::snapshot_table& published);
  [[nodiscard]] std::uint64_t listings_sent() const noexcept { return listings_sent_; }

 private:
  template <typename... Args>
  void require(bool condition, fmt::format_string<Args...> format, Args&&... args) {
    if (!condition) on_violation_(fmt::format(format, std::forward<Args>(args)...));
  }
  void apply_change(const any_key& key, const row_id& id, bool vanished);
  void set_reachability(const gossip::origin_id& origin, bool is_unreachable);
  /// The checksum depends on the rows and on whether each is reachable.
  [[nodiscard]] std::uint64_t checksum_of(const receptionist::snapshot_ptr& rows);
  [[nodiscard]] std::uint64_t expected_checksum_of(const any_key& key);

  const scenario& settings_;
  const gossip::origin_id own_origin_;
  std::function<void(std::string)> on_violation_;

  /// The expected rows of a key, each with its hash.
  struct expected_listing {
    std::map<row_id, std::uint64_t> rows;
    std::optional<std::uint64_t> sum;  ///< the checksum of the listing; computed on demand
  };
  std::map<any_key, expected_listing> listings_;
  /// The last snapshot that `checksum_of` has hashed, and its checksum.
  receptionist::snapshot_ptr cached_rows_;
  std::uint64_t cached_sum_{0};
  std::map<gossip::origin_id, std::size_t> row_counts_;
  std::set<gossip::origin_id> unreachable_;
  std::uint64_t remote_sum_{0};
  std::deque<std::uint64_t> expected_sums_;
  std::set<any_key> changed_keys_;
  /// The checksum of each subscriber's last listing.
  std::map<any_key, std::map<subscriber_id, std::uint64_t>> last_listings_;
  std::size_t subscriptions_{0};
  std::uint64_t listings_sent_{0};
};

/// To compare two sets of rows, compare the sums of their hashes.
[[nodiscard]] std::uint64_t hash_of_row(std::string_view key, const listing_checker::row_id& id);

}  // namespace muster::sim::peers
