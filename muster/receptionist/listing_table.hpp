#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/base/strong.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/ready.hpp"
#include "muster/receptionist/key_snapshot.hpp"
#include "muster/receptionist/registration_store.hpp"
#include "muster/receptionist/service_key.hpp"
#include "muster/receptionist/snapshot_table.hpp"

namespace muster::receptionist {

/// Identifies a subscriber. The owner of the `listing_table` assigns the numbers.
using subscriber_id = strong<struct subscriber_id_tag, std::uint64_t>;

/// The receptionist's sans-IO state: the registrations under each key (the key's *snapshot*), the subscribers, and the
/// last snapshot that each subscriber received. A *row* is one registration in a snapshot. Its *origin* is the node
/// incarnation on which the actor was registered. The table is not thread-safe, so it *publishes* its snapshots in a
/// `snapshot_table`, where other threads read them.
///
/// In each *turn*, the owner passes any number of inputs and then calls `poll_notices`, which publishes the changes and
/// returns the subscribers to notify. Invariants:
/// - `current` reflects each input immediately. Published snapshots change only in `poll_notices`.
/// - A subscriber is notified exactly when the snapshot differs from the last one that it received. Duplicates, and
///   changes that cancel out within a turn, cause no notice.
/// - The number of subscriptions stays within `bounds`. A rejected or ended subscription occupies no memory.
class listing_table {
 public:
  struct bounds {
    std::size_t subscribers_per_key_max{1'000};
    std::size_t subscribers_total_max{10'000};
  };

  /// `own_name` is this node's name. `resolver` turns registrations into `actor_ref`s, and may be null if no refs are
  /// needed.
  listing_table(const bounds& settings, std::shared_ptr<snapshot_table> snapshots, gossip::node_id own_name,
                std::shared_ptr<row_resolver> resolver);
  listing_table(const listing_table&) = delete;
  listing_table& operator=(const listing_table&) = delete;
  ~listing_table() = default;

  // --- registrations ---

  [[nodiscard]] bool has_own(const any_key& key, const gossip::entry& entry) const;
  /// Adds a local registration. Returns false if the entry is already registered.
  bool add_own(const any_key& key, const gossip::entry& entry);
  bool remove_own(const any_key& key, const gossip::entry& entry);
  /// These functions add or remove a local registration without looking it up first. The caller must ensure that an
  /// added entry is new, and that a removed entry exists.
  void add_own_unchecked(const any_key& key, gossip::entry entry) {
    record_edit(key, own_row(std::move(entry)), /*is_removal=*/false);
  }
  void remove_own_unchecked(const any_key& key, gossip::entry entry) {
    record_edit(key, own_row(std::move(entry)), /*is_removal=*/true);
  }
  /// The registrations of one local actor under a key: one entry for each type name.
  [[nodiscard]] std::vector<gossip::entry> own_entries(const any_key& key, const gossip::shared_text& path,
                                                       std::uint64_t incarnation) const;
  /// All local registrations. Takes time proportional to the number of keys.
  [[nodiscard]] std::vector<gossip::registration> own_registrations() const;
  /// Applies the changes in other nodes' registrations, and in any node's reachability. If a node was removed from the
  /// cluster, its rows are hidden immediately under all keys. Each `poll_notices` then deletes some of those rows.
  void handle(store_update update);
  /// An update that is applied over several calls of `handle_some`.
  struct pending_update {
    store_update update;
    std::size_t next{0};  ///< the index of the next change
    /// The removed nodes whose registrations the first call of `handle_some` took out of the listings all at once.
    /// Their individual removals in `update.registrations.changes` are therefore skipped.
    std::optional<std::vector<gossip::origin_id>> hidden{};
  };
  /// Applies up to `changes_max` more changes of a store update. Returns true when the whole update is applied. The
  /// table ignores `batch.update.refused`; the caller must withdraw those registrations.
  bool handle_some(pending_update& batch, std::size_t changes_max);

  /// The key's snapshot, including unpublished changes; null if it is empty.
  [[nodiscard]] snapshot_ptr current(const any_key& key);

  // --- subscriptions ---

  enum class outcome : std::uint8_t {
    subscribed,
    already_subscribed,  ///< the subscription still counts only once towards the limits
    over_key_limit,      ///< takes precedence if both limits are reached
    over_total_limit,
  };
  struct subscribe_result {
    listing_table::outcome status{};
    snapshot_ptr rows;  ///< the first snapshot to send, unless the subscription was rejected
  };
  [[nodiscard]] subscribe_result subscribe(const any_key& key, subscriber_id id);
  bool unsubscribe(const any_key& key, subscriber_id id);
  /// Ends all subscriptions of this subscriber.
  void forget(subscriber_id id);

  // --- effects ---

  struct notice {
    struct recipient {
      subscriber_id id;
      snapshot_ptr previous;  ///< the previous snapshot that the subscriber received
    };
    any_key key;
    snapshot_ptr rows;
    std::vector<recipient> to;
  };
  /// True if `poll_notices` has changes to publish or snapshots to rebuild. It can stay true after a call, because a
  /// large rebuild takes several calls.
  [[nodiscard]] bool has_changes() const noexcept {
    return !touched_keys_.empty() || reachability_changed_ || rebuild_scan_.has_value();
  }
  /// True if the next `poll_notices` publishes the reachability of nodes, which may change the listing of any key.
  [[nodiscard]] bool has_reachability_change() const noexcept { return reachability_changed_; }
  /// The number of changes since the last `poll_notices`.
  [[nodiscard]] std::size_t pending() const noexcept { return pending_count_; }
  /// The number of registrations in the published snapshots.
  [[nodiscard]] std::size_t row_count() const noexcept { return row_count_; }
  /// Publishes the changes and returns the notices, in the order in which the keys first changed. Calls
  /// `on_published` for each key whose registrations have changed, once readers can see them.
  [[nodiscard]] std::vector<notice> poll_notices(const std::function<void(const any_key&)>& on_published = {});

  [[nodiscard]] std::size_t subscription_count() const noexcept { return subscription_count_; }
  [[nodiscard]] std::size_t subscriber_count() const noexcept { return keys_by_subscriber_.size(); }
  /// The number of keys with subscribers. Tests use it to find leaks.
  [[nodiscard]] std::size_t subscribed_key_count() const noexcept { return subscriptions_.size(); }
  [[nodiscard]] const listing_table::bounds& limits() const noexcept { return bounds_; }
  [[nodiscard]] std::size_t origin_count() const noexcept { return origins_.size(); }

 private:
  /// The unpublished changes of a key.
  struct key_changes {
    std::map<row, bool> edits;  ///< differences from the published snapshot; true means removal
    snapshot_ptr preview;       ///< the snapshot that `current` has last built from `edits`, or null
    std::map<row, bool> edits_since_preview;
    /// The `reachability_version_` for which `preview` was built.
    std::uint64_t preview_version{0};
  };

  struct known_origin {
    origin_ptr record;
    std::size_t row_count{0};  ///< the node's registrations, including unpublished changes
  };

  [[nodiscard]] known_origin& origin_of(const gossip::origin_id& id);
  [[nodiscard]] row own_row(gossip::entry entry) const {
    return {own_origin_, std::move(entry.path), entry.incarnation, std::move(entry.type)};
  }
  [[nodiscard]] bool has_row(const any_key& key, const row& value) const;
  /// Adds or removes the row. Returns false if that changes nothing.
  bool apply(const any_key& key, row value, bool is_removal);
  /// Records the addition or removal of a registration, to be published later. A removed row must exist, and an added
  /// row must not.
  void record_edit(const any_key& key, row value, bool is_removal);
  /// Returns the key's unpublished changes, and makes the next `poll_notices` visit the key.
  key_changes& touch(const any_key& key);
  /// Finds the nodes that `update` reports as `gone` and whose rows it removes completely. Hides their rows from all
  /// listings at once, and returns these nodes.
  [[nodiscard]] std::vector<gossip::origin_id> hide_removed_origins(const cluster::registration_update& update);
  void hide(const origin_ptr& origin);
  /// Clears the list of removed nodes whose rows are hidden from listings. Called once all those rows have been
  /// deleted.
  void end_hiding();
  [[nodiscard]] bool is_hidden(const origin_ptr& origin) const noexcept {
    return unreachable_ && unreachable_->is_gone(origin);
  }
  void set_reachability(const gossip::origin_id& id, bool is_unreachable);
  /// Publishes the set of unreachable nodes. The snapshots of subscribed keys are rebuilt in the same turn, the others
  /// later by `rebuild_some`. Until then, each lookup applies the new set to a copy of the old snapshot.
  void publish_reachability();
  void rebuild_some();
  /// The snapshot that the key will have once its changes are published.
  [[nodiscard]] snapshot_ptr preview(const any_key& key, key_changes& unpublished);
  void collect_notice(const any_key& key, const snapshot_ptr& before, const snapshot_ptr& after,
                      std::vector<notice>& out);
  void drop_unused_origins();

  const listing_table::bounds bounds_;
  const std::shared_ptr<snapshot_table> published_;
  const std::shared_ptr<row_resolver> resolver_;
  const gossip::node_id own_name_;
  const origin_ptr own_origin_;
  std::map<gossip::origin_id, known_origin> origins_;
  std::size_t origins_cleanup_threshold_{64};  ///< if `origins_` grows larger, its unused entries are dropped

  unreachable_ptr unreachable_;  ///< the unreachable nodes and the hidden ones, including unpublished changes
  unreachable_ptr unreachable_published_;
  bool reachability_changed_{false};
  /// The position of the incremental scan that rebuilds the snapshots after a node's reachability has changed.
  struct rebuild_scan {
    std::size_t next_bucket{0};
    std::size_t bucket_count{0};
  };
  std::optional<rebuild_scan> rebuild_scan_;
  /// Increases when a node's reachability changes, which invalidates each cached `key_changes::preview`.
  std::uint64_t reachability_version_{1};

  std::vector<any_key> touched_keys_;
  std::unordered_map<any_key, key_changes> changes_;
  std::size_t pending_count_{0};
  std::size_t row_count_{0};

  /// For each key, its subscribers and the last snapshot that each of them received.
  std::unordered_map<any_key, std::map<subscriber_id, snapshot_ptr>> subscriptions_;
  std::map<subscriber_id, std::set<any_key>> keys_by_subscriber_;
  std::size_t subscription_count_{0};
};

}  // namespace muster::receptionist
