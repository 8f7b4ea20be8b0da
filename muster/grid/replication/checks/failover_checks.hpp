#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

/// Pure functions that decide whether a slave may *claim* the arbiter's record, and so become the master.
namespace muster::grid::replication {

/// Why this replica is asked to become the master. `none` means automatic failover.
enum class election_reason : std::uint8_t { none, switchover, promotion, forced };

/// The input of `check_claim`: a slave's knowledge just after it has read the arbiter's record.
struct candidacy {
  self_description self;
  const durable_meta& meta;
  const std::optional<grid_record>& record;
  /// The replicas that answered the slave's last search. Not set if that search found a master.
  const std::optional<std::vector<self_description>>& others;
  /// The most advanced history of this database that any replica had reported before the slave read the arbiter's
  /// record.
  const history& furthest;
  election_reason reason{};
  bool is_expired{false};            ///< the master has stopped renewing the record
  bool has_seen_master_exit{false};  ///< see `master_finder::has_seen_master_exit`
  bool may_bootstrap{false};         ///< the slave has searched long enough for replicas with data, and has found none
  /// The slave has had no master for `failover_timeout`, and reaches at least `active_slaves_min` other slaves without
  /// a master. Always false if that minimum is 0.
  bool has_stranded_quorum{false};
  /// The configured replica addresses that have not answered yet. A bootstrap waits for them.
  std::span<const std::string> awaited_locators{};
  std::string_view record_removal{};  ///< text for messages that says how to delete the arbiter's record
  const contact_table* contacts{nullptr};
  bool was_paused{false};  ///< failover was paused in the last usable record
  std::size_t active_slaves_min{0};
  /// The search that found `others` may have missed a replica, because a DNS lookup is pending. That delays only the
  /// claims that the arbiter's record does not justify.
  bool awaits_lookup{false};
};

struct claim {
  grid_record record;
  std::string reason;
  listed_replica former_holder{};  ///< the record's previous holder, which may be the claiming replica itself
};

/// Decides whether the slave may claim the arbiter's record. Returns the record to write, or nothing if the slave
/// should wait. An error says what an operator must do.
[[nodiscard]] result<std::optional<claim>> check_claim(const candidacy& slave, prng& random);

/// Fails if a replica with this history cannot rely on the arbiter's record, because the record is missing, stale or
/// another grid's.
[[nodiscard]] result<void> check_record(const std::optional<grid_record>& record, const history& own);

}  // namespace muster::grid::replication
