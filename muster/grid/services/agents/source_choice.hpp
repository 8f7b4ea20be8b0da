#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/grid/services/agents/messages.hpp"

namespace muster::grid::services::agents {

/// Chooses an agent's *source*, the connected replica from which it reads. Any replica can be the source. An up-to-date
/// replica is preferred, and then the one that reaches the most agents, because it is on the larger side of a
/// partition. Sans-IO, and owned by one strand.
class source_choice {
 public:
  /// Among equally good replicas, the agent prefers the one named `own_name`. Otherwise `seed` breaks the tie, which
  /// spreads the agents over the replicas.
  source_choice(std::string own_name, std::uint64_t seed, instant now)
      : own_name_{std::move(own_name)}, seed_{seed}, last_contact_{now} {}

  /// Treats the agent's own replica as partitioned until another machine connects to it, or until `end`. A replica that
  /// has just started cannot detect a partition itself.
  void doubt_lone_replica(instant end) { lone_doubt_ends_at_ = end; }
  /// Adds a replica whose session has opened.
  void handle_opened(link_id link, const std::string& replica_name, instant now);
  // The agent's node decides which replicas are silent or stale, and reports that through the next three functions.
  void handle_silent(link_id link, instant now);
  void handle_responsive(link_id link, instant now);
  void handle_stale(link_id link, bool is_stale) { replicas_.at(link).lacks_changes = is_stale; }

  void handle_replica_summary(link_id link, const replica_summary& counted, instant now);
  void handle_staleness(link_id link, const staleness_notice& told) { replicas_.at(link).told = told; }
  void handle_live_digest(link_id link, const live_agents_digest& present) { replicas_.at(link).present = present; }
  /// The agent has failed to decode a message, so it cannot read from this replica any more.
  void handle_unreadable(link_id link) { replicas_.at(link).is_readable = false; }
  void handle_closed(link_id link, instant now);
  /// Chooses the replica to read from. Returns true if the choice has changed.
  bool advance(instant now);

  [[nodiscard]] bool has(link_id link) const { return replicas_.contains(link); }
  /// Whether the replica is connected and responding, and the agent can decode its messages.
  [[nodiscard]] bool is_heard(link_id link) const;
  [[nodiscard]] std::vector<link_id> links() const;
  /// Returns the *confirmers*: the replicas that are fit to read from, and so to answer queries about single
  /// machines. Each value is the hash of that replica's list of live agents.
  [[nodiscard]] std::map<link_id, std::uint64_t> confirmers(instant now) const;
  /// Whether to wait for a second opinion about a missing machine from a replica that is starting or reconnecting.
  /// Always false once the agent has read from its current replica for a while: if that replica lacks a machine, it has
  /// seen the machine leave.
  [[nodiscard]] bool awaits_confirmer(instant now) const;
  /// Returns the time until which more replicas are likely to become available for verifying a machine's state, because
  /// a replica responds but cannot serve yet, or sessions are just opening.
  [[nodiscard]] instant confirmers_due_at(instant now) const;
  /// The replica from which the agent reads. An unresponsive one is kept while there is no alternative. When it
  /// responds again, it competes with the other replicas as if it had just reconnected.
  [[nodiscard]] std::optional<link_id> source() const noexcept { return source_; }
  /// Whether the replica from which the agent reads was responding at the last `advance`.
  [[nodiscard]] bool is_source_heard() const noexcept { return is_source_heard_; }
  [[nodiscard]] bool is_grid_small() const { return source_ && replicas_.at(*source_).counted.is_small; }
  [[nodiscard]] bool is_source_partitioned() const {
    return is_source_doubted() || (source_ && replicas_.at(*source_).present.is_partitioned);
  }
  /// Whether the agent reads from its own replica, and assumes that it is partitioned because no other machine has
  /// connected to it since the start.
  [[nodiscard]] bool is_source_doubted() const { return source_ && lone_doubt_ends_at_ != instant_never; }
  [[nodiscard]] bool is_source_stale() const { return source_ && replicas_.at(*source_).is_stale(); }
  [[nodiscard]] bool is_source_own() const { return source_ && replicas_.at(*source_).is_own; }
  /// Whether the replica in the agent's own process has stopped responding, also if its session has ended since.
  [[nodiscard]] bool is_own_silent() const noexcept { return is_own_silent_; }
  [[nodiscard]] std::string_view source_name() const {
    return source_ ? std::string_view{replicas_.at(*source_).name} : "";
  }
  [[nodiscard]] instant last_contact() const noexcept { return last_contact_; }
  [[nodiscard]] instant next_deadline() const noexcept;

 private:
  struct replica {
    std::string name{};
    bool is_own{false};
    std::uint64_t tie_breaker{0};
    bool is_silent{false};
    bool lacks_changes{false};  ///< the node has seen changes that this replica lacks
    staleness_notice told{};
    replica_summary counted{};
    live_agents_digest present{};
    bool is_readable{true};
    instant returned_at{};
    instant trusted_from{};  ///< the earliest time at which the agent may read from this replica

    [[nodiscard]] bool is_stale() const { return lacks_changes || told.is_stale; }
    [[nodiscard]] auto merit() const {
      return std::tuple{!is_stale(), counted.agents_heard, counted.knows_master, is_own};
    }
  };

  void begin_probation(link_id link, instant now);
  [[nodiscard]] bool can_serve(const replica& one, instant now) const;

  std::string own_name_;
  std::uint64_t seed_;
  std::map<link_id, replica> replicas_;
  std::optional<link_id> source_;
  bool is_source_heard_{false};
  bool is_own_silent_{false};
  bool has_had_source_{false};
  instant next_change_at_{instant_never};  ///< when the next timer expires that affects which replicas are usable
  instant lone_doubt_ends_at_{instant_never};
  instant source_is_new_until_{};
  instant may_return_until_{};  ///< until when the replica whose session closed last is expected back
  instant last_contact_;
  instant switch_at_{instant_never};  ///< when to switch to a better replica; set only while there is one
};

}  // namespace muster::grid::services::agents
