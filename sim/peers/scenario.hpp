#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/prng.hpp"
#include "muster/cluster/options.hpp"
#include "muster/receptionist/listing_table.hpp"
#include "sim/links.hpp"
#include "sim/peers/shared_addresses.hpp"

namespace muster::sim::peers {

/// A deliberate defect, to prove that the simulation's checks detect it. The code under test stays unchanged. See
/// sim/README.md.
enum class sabotage : std::uint8_t {
  none,
  loses_changes,           ///< now and then a registration or deregistration never reaches the receptionist
  raises_the_dead,         ///< a registration of a removed member is listed again
  invents_registrations,   ///< a registration that no node made is listed
  forgets_withdrawals,     ///< now and then a deregistration never reaches the cluster
  skips_versions,          ///< like `loses_changes`, but only for registrations that vanish
  repeats_listings,        ///< a subscriber gets the same listing twice
  withholds_listings,      ///< a subscriber is not notified of a change
  reverses_news,           ///< the receptionist gets two updates in the wrong order
  swallows_gossip,         ///< the network drops all gossip frames to one machine
  stays_cut,               ///< one machine stays partitioned from all others when the faults end
  reuses_incarnations,     ///< a restarted process reuses its previous incarnation
  repeats_messages,        ///< an actor message is delivered twice
  loses_ends,              ///< now and then the end of a watched actor is not reported
  repeats_ends,            ///< the end of a watched actor is reported twice
  ends_the_unreachable,    ///< actors are reported as terminated because their node is unreachable
  forgets_unwatches,       ///< a cancelled watch stays active
  swallows_confirmations,  ///< a node drops its acknowledgements of "the watched actor has ended"
  confuses_addresses,      ///< a member is reported with another member's address
  ignores_newcomers,       ///< a node drops actor messages from nodes that have just joined
  leaves_at_once,          ///< a leaving node does not wait for messages in flight
  trusts_shared_address,   ///< the caller itself or a closed port at the shared endpoint counts as a refusal
};
[[nodiscard]] std::string_view to_string(sabotage defect) noexcept;
inline constexpr std::size_t sabotage_count = 22;

/// The relative frequency of each kind of fault; 0 disables it.
struct fault_weights {
  std::uint32_t kill{0};       ///< kill -9, then a restart at the same address after a random delay
  std::uint32_t lose_host{0};  ///< a power failure of one machine
  std::uint32_t kill_many{0};  ///< kill -9 of many processes, possibly all
  std::uint32_t leave{0};
  std::uint32_t pause{0};       ///< SIGSTOP, and SIGCONT
  std::uint32_t suspend{0};     ///< the machine sleeps, so its steady clock stops too
  std::uint32_t partition{0};   ///< a cut between two groups or around one machine; may be one-way
  std::uint32_t cut_link{0};    ///< a cut between two machines
  std::uint32_t reset{0};       ///< a connection is reported broken or refused although both processes run
  std::uint32_t degrade{0};     ///< the network becomes worse, or better
  std::uint32_t clock_jump{0};  ///< the wall clock jumps
  std::uint32_t move{0};        ///< kill -9, and a restart under the same name at an address that was free
  std::uint32_t swap{0};        ///< two processes restart at each other's address

  [[nodiscard]] std::uint32_t total() const noexcept {
    return kill + lose_host + kill_many + leave + pause + suspend + partition + cut_link + reset + degrade +
           clock_jump + move + swap;
  }
};

/// The relative frequency of each kind of application call.
struct call_weights {
  std::uint32_t add{4};
  std::uint32_t remove{3};
  std::uint32_t stop_actor{1};  ///< stop an actor, which drops its registrations and subscriptions
  std::uint32_t subscribe{2};
  std::uint32_t unsubscribe{1};
  std::uint32_t find{1};
  std::uint32_t tell{2};   ///< send a message to a remote actor, listed or not
  std::uint32_t watch{2};  ///< watch a remote actor, which may have ended already
  std::uint32_t unwatch{1};
  std::uint32_t stop_watched{1};  ///< stop an actor that may be watched

  [[nodiscard]] std::uint32_t total() const noexcept {
    return add + remove + stop_actor + subscribe + unsubscribe + find + tell + watch + unwatch + stop_watched;
  }
};

/// The settings of one run, drawn from its random seed. Each run enables only some kinds of fault, with random weights.
/// This makes rare combinations more likely (Groce and others, "Swarm Testing", ISSTA 2012).
struct scenario {
  std::size_t nodes{3};
  std::size_t spare_addresses{0};  ///< addresses that are free at first, for `fault_weights::move`
  std::size_t seeds{3};            ///< nodes join the cluster through the first `seeds` addresses
  fault_weights faults;
  duration fault_interval{std::chrono::seconds{3}};  ///< on average
  duration fault_length_max{std::chrono::seconds{6}};
  duration restart_after_max{std::chrono::seconds{3}};

  link_quality quality;
  bool keeps_order{false};  ///< the network never reorders frames on a channel
  std::uint32_t disconnects_reported_percent{100};
  shared_addresses::options sharing;
  /// Between this share of the pairs of hosts, one host's address leads to a wrong machine until the faults end.
  std::uint32_t misrouted_percent{0};
  /// The run keeps to the assumptions of `keep_majority`, so its guarantee is checked (side_checker.hpp).
  bool checks_sides{false};

  duration turn_time_max{};  ///< the longest time that a cluster node takes to act on an input
  duration hop_time_max{};   ///< the longest delay of a message between a cluster node and its own receptionist
  std::int32_t clock_drift_ppm_max{0};

  duration call_interval{std::chrono::milliseconds{100}};  ///< the average time between bursts of calls
  std::size_t burst_max{1};
  std::size_t keys{6};
  std::size_t actors{8};       ///< on each machine
  std::size_t watchable{4};    ///< additional actors per machine that remote actors may watch
  std::size_t path_bytes{10};  ///< actor paths are padded to this length, so that gossip reaches its size limits
  call_weights calls;
  bool greets_newcomers{true};  ///< a node sends a message to each node that newly appears in its listings

  duration safety_duration{std::chrono::seconds{40}};  ///< how long the run injects faults
  /// The options of every node. Each process fills in `name`, `cluster` and `seeds` when it starts.
  cluster::options node_options;
  receptionist::listing_table::bounds subscriber_bounds;

  [[nodiscard]] static scenario from_seed(prng& random, bool is_long);
  [[nodiscard]] std::string describe() const;
  /// Whether the limits on registrations or keys are so low that nodes may list different registrations.
  [[nodiscard]] bool has_tight_bounds() const noexcept {
    return node_options.gossip.registrations_max < 10'000 || node_options.gossip.keys_max < keys;
  }
  /// Whether watches may end because of `watches_per_node_max`.
  [[nodiscard]] bool has_low_watch_limit() const noexcept { return node_options.watches_per_node_max < 1000; }
};

/// The name of a receptionist key. `number` is less than `scenario::keys`.
[[nodiscard]] std::string key_of(std::size_t number);
/// The name of a machine.
[[nodiscard]] std::string name_of(node_index index);
/// The inverse of `name_of`. Empty for other names.
[[nodiscard]] std::optional<node_index> index_of_name(std::string_view name);
/// The network address of a host. A *host* is a place in the network. Machine n (a simulated node) starts on host n,
/// and keeps its own name when it moves to another host.
[[nodiscard]] std::string address_of(node_index host);
/// The name of a host in the trace, such as "h2".
[[nodiscard]] std::string host_name_of(node_index host);
/// The inverse of `address_of`.
[[nodiscard]] node_index index_of_address(std::string_view address);

}  // namespace muster::sim::peers
