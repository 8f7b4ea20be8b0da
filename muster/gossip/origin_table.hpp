#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/gossip/change_set.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/operation_log.hpp"
#include "muster/gossip/options.hpp"
#include "muster/gossip/registration_table.hpp"
#include "muster/gossip/snapshot_content.hpp"

namespace muster::gossip {

/// This node's copy of the registrations of one *origin*: the incarnation of a node that made them.
struct origin_record {
  origin_id id;
  node_hash name_hash;
  /// The version that this copy has reached, with the count and checksum that the owning node reported for that
  /// version. If `complete` is set, the stored registrations match this count and checksum.
  summary current;
  std::uint64_t checksum{0};         ///< the sum of the hashes of the stored registrations
  registration_table::chain stored;  ///< the list of the stored registrations
  /// The log position of the latest change to these registrations, used to find the changes that a lagging peer lacks.
  /// It is 0 if the log cannot be used, as after `begin_install`; the peer then needs a snapshot.
  operation_log::position last_logged{0};
  registration_table::owner number{0};  ///< identifies this record in the `registration_table`
  /// Whether this node holds an exact copy of the registrations. False if some were left out because of a limit in
  /// `options`, or if the count or checksum differs from `current`. An incomplete copy is never sent to peers.
  bool complete{true};
  /// Whether fetching the registrations again could complete an incomplete copy. False if a key, path or type was too
  /// long to store.
  bool is_repairable{false};
  /// Whether this is a retired record of this node, whose registrations are moving to its new incarnation.
  bool is_moving{false};

  /// The progress of replacing the stored registrations with a received snapshot. `complete` is false meanwhile.
  struct installation {
    snapshot_content content;
    gossip::summary summary;
    /// How many registrations at the front of `stored` have not been found in the snapshot yet.
    std::uint32_t stale_count{0};
    bool was_complete{false};
    bool has_left_out{false};
  };
  std::unique_ptr<installation> installing;
};

/// The registrations of all origins as known to this node: the state that gossip replicates. It has no notion of peers
/// or time. Each change updates `root_hash`, so two nodes can compare the versions of all origins by comparing that one
/// number.
///
/// An origin's *version* counts its *operations*, each of which adds or removes one registration. An origin at version
/// 0 is equivalent to an absent one.
class origin_table {
 public:
  explicit origin_table(const options& options);
  origin_table(const origin_table&) = delete;
  origin_table& operator=(const origin_table&) = delete;

  /// Returns the node's record, or null if no incarnation of the node has one.
  [[nodiscard]] origin_record* find(const node_id& node);
  [[nodiscard]] const origin_record* find(const node_id& node) const;
  /// Creates an empty record, at version 0, for the registrations of `origin`. Its node must not have a record yet.
  origin_record& open(const origin_id& origin);
  /// Takes the record out of the table, so that `find` no longer returns it. Its registrations stay until
  /// `drop_retired` has removed them.
  void retire(const node_id& node);
  [[nodiscard]] const std::vector<origin_record*>& retired() const noexcept { return retired_; }
  /// Removes up to `count_max` registrations of a record that was passed to `retire`, oldest first. Deletes the record
  /// once it is empty. Returns how many it has removed. Appends them to `removed` unless that is null.
  std::size_t drop_retired(origin_record& origin, std::size_t count_max, std::vector<registration>* removed = nullptr);
  /// Removes one registration from a record that was passed to `retire`. Returns false if the record does not have it.
  bool remove_retired(origin_record& origin, std::string_view key, const entry& entry);

  enum class outcome : std::uint8_t {
    done,
    left_out,        ///< registrations that exceed a limit in `options` were not stored; the rest was applied
    diverged,        ///< the stored registrations lack the count or checksum that their node reported
    complete_again,  ///< the stored registrations were incomplete, and now match the reported count and checksum
  };

  /// Returns a text that names the limit that this registration would exceed, or an empty text if it can be stored.
  [[nodiscard]] std::string rejection_reason(const origin_record& origin, std::string_view key,
                                             const entry& entry) const;

  /// Applies another node's additions and removals, which must directly follow the stored version. `after` is the
  /// version, count and checksum that the node reported for the result.
  [[nodiscard]] outcome apply(origin_record& origin, std::span<const operation> operations, const summary& after);
  /// Adds or removes one of this node's own registrations. It checks no limit, so the caller must check
  /// `rejection_reason` for a new registration. Returns the new version, count and checksum.
  const summary& apply_local(origin_record& own, operation operation);
  /// Begins to replace the origin's registrations with a snapshot. Nothing else may change these registrations until
  /// `continue_install` has returned an outcome.
  void begin_install(origin_record& origin, snapshot_content content, const summary& snapshot_summary);
  /// Continues to install the snapshot from `begin_install`, for up to `count_max` registrations. Returns the outcome
  /// when the installation is finished, and `nullopt` before.
  [[nodiscard]] std::optional<outcome> continue_install(origin_record& origin, std::size_t count_max);

  [[nodiscard]] bool contains(const origin_record& origin, std::string_view key, const entry& entry) const;
  /// Returns a text that names the limit that most recently kept a registration from being stored.
  [[nodiscard]] const std::string& last_rejection() const noexcept { return last_rejection_; }
  [[nodiscard]] std::uint64_t left_out_total() const noexcept { return left_out_total_; }

  [[nodiscard]] std::uint64_t root_hash() const noexcept { return root_; }
  /// Returns one state hash for each bucket of nodes, so that peers can narrow down a difference in `root_hash`. Nodes
  /// are assigned to buckets by `name_hash`.
  [[nodiscard]] const std::array<std::uint64_t, bucket_count>& bucket_hashes() const noexcept { return buckets_; }
  /// The records whose `name_hash` is in this range, sorted by that hash and then by name.
  [[nodiscard]] std::vector<const origin_record*> between(node_hash first, node_hash last) const;
  [[nodiscard]] std::size_t origin_count() const noexcept { return by_name_hash_.size(); }

  [[nodiscard]] const registration_table& registrations() const noexcept { return registrations_; }
  [[nodiscard]] const operation_log& log() const noexcept { return log_; }
  [[nodiscard]] const origin_record& owner_of(const registration_table::slot& slot) const noexcept {
    return *records_[slot.owner_number];
  }
  /// The registrations that were added or removed since the last `changes().take()`.
  [[nodiscard]] change_set& changes() noexcept { return changes_; }

 private:
  struct hash_entry {
    node_hash name_hash;
    registration_table::owner number;
  };

  [[nodiscard]] std::vector<hash_entry>::const_iterator position_of(node_hash name_hash, const node_id& node) const;
  /// Stores a registration. Returns false, without storing it, if it exceeds a limit.
  bool try_add(origin_record& origin, const registration& registration, std::uint64_t hash);
  void add(origin_record& origin, const registration& registration, std::uint64_t hash);
  void remove_slot(origin_record& origin, registration_table::slot_number index, std::uint64_t hash);
  void remove_first(origin_record& origin);
  void set_current(origin_record& origin, const summary& new_summary);
  /// XORs the hash of the origin's id and version into the root and bucket hashes. A second call takes it out again.
  void toggle_hash(const origin_record& origin);

  const options& options_;
  registration_table registrations_;
  operation_log log_;
  change_set changes_;
  std::vector<std::unique_ptr<origin_record>> records_;  ///< indexed by `origin_record::number`; null if unused
  std::vector<registration_table::owner> free_numbers_;
  std::vector<hash_entry> by_name_hash_;
  std::vector<origin_record*> retired_;
  std::uint64_t root_{0};
  std::array<std::uint64_t, bucket_count> buckets_{};
  std::string last_rejection_;
  std::uint64_t left_out_total_{0};
};

}  // namespace muster::gossip
