#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/options.hpp"
#include "sim/replicas/network.hpp"

namespace muster::sim::replicas {

/// A defect that a test plants in the code around the replica, to prove that the simulation's checker detects it. See
/// sim/README.md.
enum class sabotage : std::uint8_t {
  none,
  answers_before_durable,  ///< a commit is reported done while it can still be lost
  acknowledges_unread,     ///< the network acknowledges an `append` that the slave never received
  forgets_erasures,        ///< the disk keeps rows that were erased
  slave_skips_changes,     ///< a slave's state machine accepts a change without applying it
  tears_commits,           ///< a crash in the middle of a commit stores its rows but not its metadata
  tail_is_not_written,     ///< a replica is told that the changes it drops are saved, but no file is written
  clones_a_master,         ///< a slave gets a copy of the master's disk and starts as master
  swallows_heartbeats,     ///< the network never delivers a heartbeat (an `append` without changes)
  loses_completions,       ///< the replica answers a call, but the caller never gets the answer
  // Each of these undoes one rule of docs/internals/protocols/takeover.md:
  stops_waiting_early,     ///< a master is told that a slave is unlisted, although the write has failed
  lists_early,             ///< the record also lists slaves that are still catching up
  takes_over_unlisted,     ///< each slave reads its own name in the record
  candidate_acknowledges,  ///< a replica that has taken over still acknowledges the old master's changes
  restore_keeps_disk_id,   ///< a restored backup passes for the disk that it has replaced, and the record has no serial
  answers_from_own_copy,   ///< a master answers a barrier at once
  record_lacks_serial,     ///< the record does not say what was acknowledged
};
[[nodiscard]] std::string_view to_string(sabotage defect) noexcept;
inline constexpr std::size_t sabotage_count = 10;  ///< without an arbiter
inline constexpr std::size_t sabotage_count_with_arbiter = 17;

/// The relative frequency of each kind of fault; a fault with weight 0 never occurs in the run.
struct fault_weights {
  std::uint32_t kill{0};       ///< kill -9 or a power cut, and a restart in the same role
  std::uint32_t kill_all{0};   ///< a power failure of all machines
  std::uint32_t stop{0};       ///< a clean shutdown, and a restart
  std::uint32_t pause{0};      ///< SIGSTOP, and SIGCONT
  std::uint32_t partition{0};  ///< a cut between two groups of machines; may be one-way
  std::uint32_t reset_connection{0};
  std::uint32_t promote{0};  ///< the operator changes the roles; see `operator_policy`
  std::uint32_t disk_full{0};
  std::uint32_t disk_broken{0};
  std::uint32_t disk_slow{0};
  std::uint32_t stage_fails{0};    ///< one replica fails to apply the next change
  std::uint32_t copy_database{0};  ///< a replica restarts with a copy of another replica's database
  std::uint32_t new_endpoints{0};
  std::uint32_t restore_backup{0};  ///< backs a replica up, or restores its backup as `muster db restore` does
  std::uint32_t empty_disk{0};
  std::uint32_t arbiter{0};  ///< it is slow, unreachable, refuses writes, or loses its answers
  std::uint32_t lose_record{0};
  std::uint32_t disk_snapshot{0};  ///< takes a snapshot of a whole disk, or returns to it

  [[nodiscard]] std::uint32_t total() const noexcept {
    return kill + kill_all + stop + pause + partition + reset_connection + promote + disk_full + disk_broken +
           disk_slow + stage_fails + copy_database + new_endpoints + restore_backup + empty_disk + arbiter +
           lose_record + disk_snapshot;
  }
};

/// How the simulated human operator behaves in this run.
enum class operator_policy : std::uint8_t {
  /// Promotes only a slave that holds every acknowledged change, and only while the old master is down. Uses --force
  /// only when no acknowledged change can be lost.
  careful,
  reckless,  ///< promotes any replica, lets two masters run, and uses --force
};

/// The parameters of one run, drawn from its random seed. Each run has a random subset of faults with random weights,
/// so that rare combinations also occur often enough (Groce and others, "Swarm Testing", ISSTA 2012).
struct scenario {
  std::size_t nodes{2};  ///< the first one starts as master
  operator_policy policy{operator_policy::careful};
  fault_weights faults;
  duration fault_interval{std::chrono::seconds{3}};  ///< on average
  duration fault_length_max{std::chrono::seconds{6}};

  /// The mean time between bursts of commands, which overlap each other and the faults. Nothing if there are none.
  std::optional<duration> command_interval;
  bool forces_commands{false};  ///< some of them have --force, and so may discard acknowledged changes

  network::style transport{network::style::datagrams};
  link_quality quality;
  std::uint32_t disconnects_reported_percent{100};
  std::size_t frame_bytes_max{262'144};   ///< longer messages travel as several frames
  bool reports_discovery_complete{true};  ///< whether `search_events::complete` is ever reported
  bool masters_know_locator{true};        ///< a master can find all replicas, not only those it has met before

  duration commit_time_max{std::chrono::milliseconds{2}};
  /// If true, a process handles no input during a commit. The real registry behaves like this.
  bool commit_blocks{true};
  std::int32_t clock_drift_ppm_max{0};
  /// Some processes find the arbiter's record expired far too early, as if their clocks raced.
  bool has_hasty_processes{false};

  duration change_interval{std::chrono::milliseconds{100}};  ///< the average time between bursts of changes
  std::size_t burst_max{1};
  /// The number of object names. There are half as many adapter names, and a quarter as many application names.
  std::size_t names{20};
  std::uint32_t invalid_percent{5};      ///< the share of changes that are malformed
  std::uint32_t misdirected_percent{5};  ///< the share of calls that go to any replica, not only to a master
  std::uint32_t barrier_percent{5};      ///< the share of calls that only wait for earlier changes
  std::uint32_t repeated_percent{0};     ///< the share of calls that are made again unless they succeed soon

  duration safety_duration{std::chrono::seconds{40}};  ///< the length of the phase with faults
  /// Common to all processes, except that each sets its own name, role, report, force and initdb_from_replica.
  grid::replication::options options;

  [[nodiscard]] static scenario from_seed(prng& random, bool is_long);
  void add_arbiter(prng& random);
  /// Call it last. Without an arbiter, it may let all replicas start as empty slaves that wait for a bootstrap.
  void add_commands(prng& random);
  [[nodiscard]] std::string describe() const;
};

}  // namespace muster::sim::replicas
