#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/membership/bounds.hpp"
#include "muster/membership/member.hpp"

namespace muster::membership {

class member_pool;

/// The identity of a process, and the timing and bounds of the protocol. In a cluster of ten, the defaults tolerate a
/// member that pauses for 2 s, and detect a silent member within 5 s. The terms and formulas come from SWIM (Das,
/// Gupta, Motivala, DSN 2002) and Lifeguard (Dadgar, Phillips, Currey, DSN 2018).
struct options {
  std::string name;                     ///< unique in the cluster; not empty, name_bytes_max at most
  membership::incarnation incarnation;  ///< identifies this run of the process; from `make_incarnation`; not zero
  std::string address;                  ///< how others reach this process; not empty, address_bytes_max at most
  bytes meta;                           ///< metadata that all members can read; meta_bytes_max at most
  /// The cluster's name, which must not be empty. A process with a different cluster name cannot join.
  std::string cluster;
  /// The addresses to join, which may include this process's own. Without seeds, the process starts a new cluster.
  std::vector<std::string> seeds;
  /// The address of the member that told this process to rejoin (`rejoin::invited_by`); may be empty. The first join
  /// attempt goes only to this address. After a partition, that member and the seeds may be on different sides that
  /// have removed each other. A process that joined both sides at once would spread each side's removals to the other
  /// side, where those members are still alive.
  std::string invited_by;
  /// True if this process has never been a member. It then replaces a member with the same name, even one with a higher
  /// incarnation. (Incarnations come from the clock, which may have been set back.) Set it to false when the process
  /// rejoins (`ready::rejoin`), so that two processes with the same name do not keep replacing each other.
  bool has_just_started{true};
  /// With keep_majority: how many members the cluster had before this process got `ready::must_leave` or
  /// `ready::rejoin`. Take it from `status::size_to_remember`. The process does not serve (see keep_majority) until it
  /// has found that cluster again. Either of two things proves that:
  /// - a member that can reach a majority confirms that the process may serve;
  /// - more than former_size / 2 members answer the process, counting the process itself.
  std::size_t former_size{0};
  /// If true, only the side of a partition that has a majority of the members keeps *serving*, that is, doing work that
  /// only one side may do. The minority stops serving (`ready::serves`) and later gets `ready::must_leave`. The
  /// majority is told that it may take over the work (`ready::silenced`) only after the minority has stopped.
  ///
  /// Every member pings every other one six times per majority_delay, which suits tens of members, not thousands.
  /// Steady clocks must keep running while a process is paused or its machine is suspended.
  /// docs/internals/protocols/membership.md states the guarantee and its limits.
  bool keep_majority{false};

  // Failure detection.
  duration probe_interval{std::chrono::milliseconds{300}};  ///< one member is probed per interval
  /// How long to wait for a direct probe, and then again for the indirect probes.
  duration probe_timeout{std::chrono::milliseconds{300}};
  std::size_t indirect_probes{3};  ///< SWIM's k: how many members are asked to probe a silent member
  /// A suspect becomes unreachable after suspicion_time * max(1, log10(members)) if enough members confirm the
  /// suspicion. Without any confirmation it takes suspicion_max_factor times as long. The suspect can refute the
  /// suspicion until then, so a shorter pause of its process (a loaded host, VM migration) is harmless.
  /// A killed process is still detected immediately, because its host refuses connections.
  duration suspicion_time{std::chrono::seconds{2}};
  double suspicion_max_factor{1.5};
  std::size_t suspicion_confirmations{3};  ///< confirmations needed for the shortest timeout
  std::size_t awareness_max{8};            ///< a slow process waits up to (1 + awareness_max) * probe_timeout
  duration removal_timeout{std::chrono::seconds{60}};  ///< an unreachable member is removed after this time
  /// A process that misses a deadline by this much assumes that it was paused, and suspects no member because of
  /// answers that it missed meanwhile.
  duration pause_threshold{std::chrono::seconds{1}};

  // Dissemination.
  /// The time between gossip rounds while there are changes to spread.
  duration gossip_interval{std::chrono::milliseconds{100}};
  std::size_t gossip_fanout{3};
  /// SWIM's lambda: a member gossips each change lambda * ceil(log10(members + 1)) times.
  std::size_t retransmit_factor{4};
  /// How often a process compares its table of members with that of a random member.
  duration sync_interval{std::chrono::seconds{10}};
  /// The time between attempts to contact unreachable members, removed members and seeds that are not members.
  duration heal_interval{std::chrono::seconds{5}};
  /// How long a removed incarnation is remembered. Once it is forgotten, old gossip that calls it alive would add it
  /// again. So this time must be longer than gossip circulates.
  duration removed_horizon{std::chrono::hours{1}};

  // Joining, leaving, partitions.
  duration join_retry_min{std::chrono::milliseconds{500}};  ///< first retry delay; doubles, with jitter
  duration join_retry_max{std::chrono::seconds{10}};
  duration leave_timeout{std::chrono::seconds{2}};  ///< how long a leaving process waits for confirmations
  /// With keep_majority: how long members must be unreachable before the smaller side leaves. Must be shorter than
  /// removal_timeout. A member stops serving when no majority has answered it for half of this time.
  duration majority_delay{std::chrono::seconds{10}};

  // Size limits.
  std::size_t message_bytes_max{1400};  ///< The size limit for a probe or a gossip message, from 1024 to 65,536.
  /// The size limit for a message that carries part of the member table, from 2048 to 65,536.
  std::size_t chunk_bytes_max{std::size_t{16} * 1024};
  std::size_t members_max{20'000};
  std::size_t removed_max{16'384};  ///< how many removed incarnations are remembered
  /// How many addresses of removed members are kept. They are contacted periodically, so that partitions heal.
  std::size_t former_addresses_max{1024};
  std::size_t seeds_max{64};

  /// Lets the simulated processes of a test share their `member` objects, to save memory. May be null.
  member_pool* pool{nullptr};

  /// How long a starting seed waits for another seed that has accepted its connection but has not answered. Meanwhile
  /// it does not bootstrap a new cluster. The default is the time that members need to detect a silent member.
  duration silent_seed_timeout{std::chrono::seconds{5}};
  /// If set, the subset of `seeds` that the operator has configured. The other seeds are addresses of members from
  /// before a rejoin, which another cluster may have taken since.
  std::optional<std::vector<std::string>> configured_seeds{};
  /// True if a running cluster may have this address as a seed. The process then waits briefly for that cluster to
  /// contact it; see `seed_wait`.
  bool may_be_seed{false};
  bool may_form_cluster{true};  ///< whether this process may start a new cluster; can be changed later
};

/// Validates the options. Fails with `invalid_argument` and a message that names the option, its value and the allowed
/// values.
[[nodiscard]] result<void> validate(const options& options);

}  // namespace muster::membership
