#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/replication/failover/grid_record.hpp"
#include "muster/grid/replication/journal/journal.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/role_machine.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::replication {

/// A *step* is one commit to the store. Its owner is the part of the replica that began it and receives its outcome.
/// A `flush` stores only metadata, and no part waits for its outcome.
enum class step_owner : std::uint8_t { none, flush, starter, leader, follower, succession, copy };

/// The state that all parts of one replica share: the options, the journal, the phase, and the `effects` (messages,
/// commits, etc.) that the caller of `replica::poll_ready` must carry out. For use inside this folder only.
struct shared_state {
  shared_state(replication::options settings, durable_meta meta, change_log log, state_machine& replicated_machine,
               prng& entropy)
      : options{std::move(settings)},
        machine{replicated_machine},
        random{entropy},
        incarnation{uuid::random(entropy)},
        journal{std::move(meta), std::move(log), options},
        state_{role_at_start(options, journal.meta())} {
    if (options.has_arbiter) {
      disk = journal.meta().disk.is_none() || options.initdb_from_replica ? uuid::random(random) : journal.meta().disk;
    }
  }
  shared_state(const shared_state&) = delete;
  shared_state& operator=(const shared_state&) = delete;

  replication::options options;  ///< its `role` is only the configured one
  state_machine& machine;
  prng& random;
  uuid incarnation;  ///< a random id of this process
  replication::journal journal;
  /// Why an operator must act; empty while all is well.
  std::string trouble;
  /// Set while a node tells this master of a later term; see `replica::handle_later_term`.
  std::string later_term;
  /// Set while this replica is empty, and an operator could bootstrap a grid here.
  std::string bootstrap_advice;
  /// Set while the store refuses changes. The replica still serves the data that it has.
  std::string storage_trouble;
  instant storage_refused_at{instant::min()};  ///< when it last refused a change
  std::optional<std::uint64_t> digest;         ///< of the rows at `history().last`; see `store::digest`
  bool has_started_restored{false};            ///< this process has made a restored or copied database a master's
  replication::replica_set replica_set;
  std::vector<std::string> unasked;  ///< see `status::unasked`
  contact_book contacts{options.locators};
  ready effects;
  step_owner current_step_owner{step_owner::none};
  std::uint64_t last_discovery_round{0};

  // With an arbiter:
  uuid disk;  ///< becomes `durable_meta::disk` before this replica acknowledges anything
  /// A master acknowledges nothing while one of these is not active; see `in_sync_set`.
  std::vector<listed_replica> awaited_slaves;
  instant renewed_at{instant::min()};  ///< when this replica began its last successful write as the record's holder
  std::string doubt;                   ///< set while this master may have been replaced, and refuses changes
  std::string arbiter_trouble;

  [[nodiscard]] replication::role role() const noexcept { return state_.role; }
  [[nodiscard]] replication::phase phase() const noexcept { return state_.phase; }
  /// Nothing else changes the role or the phase.
  void transit(role_event happened) {
    const auto next = transition(state_, happened);
    MUSTER_INVARIANT(next.has_value(), "the role's state machine allows this event");
    state_ = *next;
  }
  /// The role at a start for which the database has no `appointment`.
  [[nodiscard]] replication::role configured_role() const noexcept {
    return options.keeps_role ? role::slave : options.role;
  }
  [[nodiscard]] const replication::history& history() const noexcept { return journal.history(); }
  /// Only another change would show that there is room again, and none may come.
  [[nodiscard]] instant storage_trouble_end() const noexcept {
    return storage_trouble.empty() ? instant_never : storage_refused_at + std::chrono::minutes{1};
  }

  /// True for a master, even a read-only one, that has finished its start and has not stepped down or failed.
  [[nodiscard]] bool is_master_now() const noexcept { return phase() == phase::serving || phase() == phase::read_only; }

  [[nodiscard]] self_description describe_self() const {
    return {.versions = options.versions,
            .name = options.name,
            .incarnation = incarnation,
            .role = role(),
            .phase = phase(),
            .history = history(),
            .endpoints = options.endpoints,
            .disk = disk,
            .evidence = {.has_active_slaves = is_master_now() && replica_set.replicas.size() > 1,
                         .digest = digest,
                         .last_change = journal.log().checksum_of(history().last)}};
  }

  /// What the database must hold so that the next start is in this role.
  [[nodiscard]] std::optional<appointment> appointment_as(replication::role wanted) const {
    const bool is_needed = options.keeps_role || wanted != configured_role();
    return is_needed ? std::optional{appointment{options.name, wanted}} : std::nullopt;
  }

  /// Text to append to a message about another replica, such as " ('Master' is at tcp -h host -p 4061)".
  [[nodiscard]] std::string location_suffix(const self_description& other) const {
    const std::string location = options.format_endpoints ? options.format_endpoints(other.endpoints) : std::string{};
    return location.empty() ? location : fmt::format(" ('{}' is at {})", other.name, location);
  }

  void send(peer_id to, message content, std::uint8_t version = handshake_version) {
    effects.messages.push_back({to, version, std::move(content)});
  }

  /// Closes a session that was granted after this replica had stopped waiting for it.
  void decline_session(peer_id with, session_id id) {
    send(with, closed{id, refusal::session_unwanted, fmt::format("'{}' has abandoned this attempt", options.name)},
         options.versions.min);
  }

  void complete(ticket id, result<serial> outcome) { effects.completions.push_back({id, std::move(outcome)}); }

  void report(event_kind kind, std::string replica_name, std::string text,
              std::optional<refusal> reason = std::nullopt) {
    effects.events.push_back({kind, std::move(replica_name), history().last, std::move(text), reason});
  }

  void begin_step(step_owner owner, commit step) {
    MUSTER_INVARIANT(current_step_owner == step_owner::none && !effects.persist, "the store gets one step at a time");
    current_step_owner = owner;
    effects.persist = std::move(step);
  }

  /// Sets the list of serving replicas. If the list has changed, it is also put into `effects`.
  /// `master_first` tells whether the first replica in `serving` is the master.
  void set_replicas(bool master_first, std::vector<replica_info> serving) {
    if (replica_set.version == 0 || master_first != replica_set.master_first || serving != replica_set.replicas) {
      replica_set = {.version = replica_set.version + 1, .master_first = master_first, .replicas = std::move(serving)};
      effects.replicas = std::make_shared<const replication::replica_set>(replica_set);
    }
  }

  /// A random time between 0.5 and 1.5 times `mean`, so that replicas do not act in lockstep.
  [[nodiscard]] duration jittered(duration mean) {
    const auto span = static_cast<std::uint64_t>(mean.count());
    return duration{static_cast<duration::rep>(span / 2 + random.below(span + 1))};
  }

 private:
  role_state state_;
};

}  // namespace muster::replication
