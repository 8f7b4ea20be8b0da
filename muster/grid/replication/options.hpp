#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/release.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// The operator's settings for one replica, and the limits of the protocol.
struct options {
  std::string name;                      ///< unique among the replicas; not empty
  replication::role role{role::master};  ///< the role at startup, unless the database has a `persisted_role`
  bytes report;                          ///< this replica's endpoints and state, encoded by the registry
  /// Turns the endpoints in a report into text for log messages. The messages show endpoints because an old master and
  /// its successor may have the same name. If this function is not set, the messages omit the endpoints.
  std::function<std::string(byte_view report)> format_endpoints;
  /// --force: a master starts even if other replicas have a higher term or more changes. It begins a term above all
  /// known terms. A *term* is the numbered period in which one master writes the database.
  bool force{false};
  /// --initdb-from-replica: before anything else, replace the database with a copy from the replica of this name.
  std::optional<std::string> initdb_from_replica;
  /// The reserved replica name that configures a replica as the master; empty if there is none. As the value of
  /// `initdb_from_replica`, this name means the current master. A replica with this name still starts as a slave if a
  /// master with another name has replaced it.
  std::string master_name{};
  /// If set, `role` applies only while the database is empty. Afterwards the replica starts in its last role.
  bool keeps_role{false};
  /// --readonly: a master that accepts no changes and no slaves. Other replicas may still copy its database. A start in
  /// this mode stores neither a new term nor the master role in an existing database.
  bool read_only{false};
  /// The master accepts changes only while at least this many slaves are *active* (caught up).
  std::size_t active_slaves_min{0};
  /// Whether an arbiter (etcd or Kubernetes) decides who is master. If so, the replica starts as a slave, whatever its
  /// `role`.
  bool has_arbiter{false};
  /// Whether the master may stop changing the arbiter's record while it has nothing new to write; see `renewal_mode`.
  /// It does so only while `do_replicas_run` confirms that all replicas understand such a record.
  bool may_idle{false};
  /// Returns whether all other replicas run at least this release. Required with `may_idle`.
  std::function<bool(release needed)> do_replicas_run{};
  /// The configured endpoints of the grid's replicas. An empty replica bootstraps a grid only after each of them has
  /// answered, unless the bootstrap is forced. An empty replica that starts in the role `master` does not require their
  /// answers. Unless the list is empty, `search_events::locators` replaces it with the resolved addresses.
  std::vector<std::string> locators{};
  /// Text to append when a message advises deleting the arbiter's record, such as " with `etcdctl del /muster/grid`".
  std::string record_removal{};
  /// Returns whether a replica's disk is nearly full, which the replica publishes in its report.
  /// Optional, and used only with an arbiter.
  std::function<bool(byte_view report)> is_short_of_room;
  /// Returns the version of Muster that a replica publishes in its report, or an empty string if it
  /// has not published one yet. Optional.
  std::function<std::string(byte_view report)> read_version{};
  /// Returns whether two versions of a replica's report differ only in data that is not needed after a
  /// restart. Such a change does not cause a write. Optional.
  std::function<bool(byte_view before, byte_view after)> is_transient_change{};
  version_range versions{supported_versions};
  /// If set, an empty replica waits for a master or for the command to bootstrap. Used only without an arbiter.
  bool can_bootstrap{false};

  // Time limits and intervals.

  /// A slave takes over when the master has shown no sign of life for this long. The master renews the record five
  /// times within this timeout.
  duration failover_timeout{std::chrono::seconds{5}};
  /// The timeout for each step of a switchover: until the successor has all changes, and until it serves.
  duration handover_timeout{std::chrono::seconds{10}};
  /// Each replica hands over the master role because of a full disk at most once in this time. Otherwise the master
  /// role would keep moving if all disks are full.
  duration full_disk_handover_interval{std::chrono::minutes{10}};
  /// How long a starting master waits for the answers of other replicas.
  duration startup_check_timeout{std::chrono::seconds{2}};
  /// How long a slave that searches for a master waits for the answers of other replicas.
  duration search_timeout{std::chrono::seconds{2}};
  /// After a searching slave has found a suitable master, how long it still waits for a master with a higher term to
  /// answer.
  duration search_grace{std::chrono::milliseconds{200}};
  /// A starting slave serves only once it has caught up, so that it never answers "not found" for an acknowledged
  /// change. These timeouts limit its wait for a master's answer, and then for the catch-up.
  duration startup_search_timeout{std::chrono::seconds{1}};
  duration startup_catch_up_timeout{std::chrono::seconds{10}};
  /// How long a slave waits for the answer to `open`, its request for a session with the master.
  duration open_timeout{std::chrono::seconds{2}};
  /// The master answers the caller of a change when every active slave has acknowledged the change. It drops a slave
  /// that takes longer than this.
  duration acknowledge_timeout{std::chrono::seconds{2}};
  /// When a slave has almost caught up, the master delays its answers to callers, so that the slave can fetch the last
  /// changes and become active. If the slave takes longer than this, the master stops waiting for it.
  duration join_timeout{std::chrono::milliseconds{500}};
  /// After a slave has exceeded `join_timeout`, this much time passes before the master again delays its answers to let
  /// that slave catch up.
  duration join_retry_delay{std::chrono::seconds{30}};
  /// How long the master waits for the acknowledgement of one message while a slave catches up.
  duration catch_up_timeout{std::chrono::seconds{30}};
  duration heartbeat_interval{std::chrono::milliseconds{500}};
  /// A slave ends its session if the master is silent for this long.
  duration master_silence_timeout{std::chrono::seconds{3}};
  /// After this time an unanswered message is sent again.
  duration resend_interval{std::chrono::milliseconds{500}};
  /// The pause between two searches for a master. It doubles, with jitter, from the minimum to the maximum.
  duration retry_delay_min{std::chrono::milliseconds{100}};
  duration retry_delay_max{std::chrono::seconds{5}};
  /// How often a master announces itself to other replicas and looks for other masters.
  duration announce_interval{std::chrono::seconds{10}};
  /// How long new values of `history::acknowledged` and `history::replicated` may stay only in memory. Usually the next
  /// commit stores them. If there is no commit within this time, a separate write does.
  duration idle_flush_delay{std::chrono::seconds{1}};

  /// The master commits changes in batches. It delays a batch for at most this long while slaves have not acknowledged
  /// the previous one.
  duration batch_wait_max{std::chrono::milliseconds{10}};
  /// After the master has answered a batch, it waits at most this long for the same callers to send their next changes.
  /// Those changes can then share one batch.
  duration gather_time_max{std::chrono::milliseconds{5}};

  // Size limits.

  std::size_t batch_changes_max{1024};                     ///< the maximum number of changes in one commit
  std::size_t message_bytes_max{std::size_t{256} * 1024};  ///< approximate size of a message, and of a snapshot chunk
  std::size_t snapshot_window_chunks{4};                   ///< unacknowledged chunks in flight to one slave
  /// The maximum number of unanswered changes. The master rejects further ones with `limit_exceeded`.
  std::size_t proposals_max{8192};
  std::size_t proposal_bytes_max{std::size_t{32} * 1024 * 1024};  ///< total size of unanswered changes
  std::size_t log_entries_max{10'000};                            ///< changes kept for slaves that reconnect
  std::size_t log_bytes_max{std::size_t{4} * 1024 * 1024};
  /// The log may grow to this size while a slave catches up. Beyond it, the slave must begin its catch-up again.
  std::size_t log_bytes_hard_max{std::size_t{64} * 1024 * 1024};
  std::size_t sessions_max{64};
  std::size_t known_replicas_max{64};
};

}  // namespace muster::grid::replication
