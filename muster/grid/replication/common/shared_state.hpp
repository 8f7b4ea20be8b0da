#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/release.hpp"
#include "muster/base/uuid.hpp"
#include "muster/grid/replication/checks/emptiness_check.hpp"
#include "muster/grid/replication/common/condition.hpp"
#include "muster/grid/replication/common/operation.hpp"
#include "muster/grid/replication/journal/journal.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"
#include "muster/grid/replication/protocol/grid_record.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::grid::replication {

/// The purpose of the commit in progress; the store takes only one at a time. A `flush` stores only metadata, and no
/// state waits for its outcome.
enum class write_purpose : std::uint8_t { none, flush, role, data };

/// A read-only view of a replica's current state, for the parts that all states share.
class state_view {
 public:
  state_view() = default;
  state_view(const state_view&) = delete;
  state_view& operator=(const state_view&) = delete;
  virtual ~state_view() = default;

  [[nodiscard]] virtual replication::role role() const = 0;
  [[nodiscard]] virtual replication::phase phase() const = 0;
  [[nodiscard]] virtual std::optional<replication::condition> condition() const { return std::nullopt; }
};

/// The data that survives when a replica moves to another state, such as from `following` to `leading`. All other data
/// is destroyed with the state that owns it.
struct process_memory {
  // These two counters never reset, so that a late answer is never mistaken for a current one.
  std::uint64_t last_search_round{0};
  std::uint64_t last_open_attempt{0};
  std::optional<std::string> last_master;  ///< the last master that this process has followed
  instant last_contact{instant::min()};    ///< when a master last counted this replica as active
  /// Equals `last_contact`, unless that master said that it cannot use the arbiter. It is then the earliest time.
  instant last_sound_contact{instant::min()};
  bool lacks_arbiter{false};  ///< this replica's calls to the arbiter fail
  instant ignores_full_disk_until{instant::min()};
  /// The id of the empty database that this replica gave up when it returned to its former grid. It is remembered so
  /// that another wiped replica, which may still have that database, cannot make this replica switch back.
  uuid abandoned_database;
  bool has_started_restored{false};  ///< this process has become master on a restored or copied database
  std::vector<std::string> unasked;  ///< the known replicas that did not answer at the last start or promotion
};

/// The data that all states of one replica share: the options, the journal, the running operation, and the `effects`
/// (messages, commits, etc.) that the caller of `replica::poll_ready` must carry out.
struct shared_state {
  shared_state(replication::options settings, durable_meta meta, change_log log, state_machine& replicated_machine,
               prng& entropy)
      : options{std::move(settings)},
        machine{replicated_machine},
        random{entropy},
        incarnation{uuid::random(entropy)},
        journal{std::move(meta), std::move(log), options} {
    if (options.has_arbiter) {
      disk = journal.meta().disk.is_none() || options.initdb_from_replica ? uuid::random(random) : journal.meta().disk;
    }
  }
  shared_state(const shared_state&) = delete;
  shared_state& operator=(const shared_state&) = delete;

  const replication::options options;  ///< its `role` and `report` are the initial values
  state_machine& machine;
  prng& random;
  const uuid incarnation;  ///< a random id of this process
  replication::journal journal;
  ready effects;
  operation_slot operation{options.name};
  process_memory memory;

  // This replica's address and storage:
  bytes own_report{options.report};
  /// This disk's id, if there is an arbiter. It is stored in `durable_meta::disk` before this replica acknowledges
  /// anything.
  uuid disk;
  std::optional<std::uint64_t> digest;  ///< the digest of the rows at `history().last`; see `store::digest`
  std::optional<conditions::storage_refusal> storage_refusal;
  bool is_saving_file{false};  ///< a diverged tail or a backup is being written

  // This replica's knowledge of the other replicas:
  replication::replica_set replica_set;
  std::set<std::string> last_choices;  ///< see `replica::set_last_choices`
  contact_table contacts{options.locators};
  emptiness_check emptiness{options, contacts};
  std::optional<conditions::higher_term_seen> higher_term;

  /// Sets the object from which `role()` and `phase()` read their values. Call it once, before any other function.
  void show_state_of(const state_view& state) noexcept { state_ = &state; }
  [[nodiscard]] replication::role role() const { return state_->role(); }
  [[nodiscard]] replication::phase phase() const { return state_->phase(); }
  [[nodiscard]] std::optional<condition> state_condition() const { return state_->condition(); }
  [[nodiscard]] std::string text_of(const condition& value) const { return to_text(value, options.name); }
  /// The role that the configuration prescribes. With `options::keeps_role` it prescribes none, which counts as
  /// `slave`. The role in which the replica starts may differ; see `role_at_start`.
  [[nodiscard]] replication::role configured_role() const noexcept {
    return options.keeps_role ? role::slave : options.role;
  }
  [[nodiscard]] const replication::history& history() const noexcept { return journal.history(); }

  /// True for a master, even a read-only one, that has finished its start and has not stepped down or failed.
  [[nodiscard]] bool is_master_now() const { return phase() == phase::serving || phase() == phase::read_only; }

  [[nodiscard]] self_description describe_self() const {
    return {.versions = options.versions,
            .name = options.name,
            .incarnation = incarnation,
            .role = role(),
            .phase = phase(),
            .history = history(),
            .report = own_report,
            .disk = disk,
            .evidence = {.has_active_slaves = is_master_now() && replica_set.replicas.size() > 1,
                         .digest = digest,
                         .last_change = journal.log().checksum_of(history().last)}};
  }

  /// Returns the role override to store so that the replica next starts in the role `wanted`. Nothing if the
  /// configuration already gives that role.
  [[nodiscard]] std::optional<persisted_role> persisted_role_for(replication::role wanted) const {
    const bool is_needed = options.keeps_role || wanted != configured_role();
    return is_needed ? std::optional{persisted_role{options.name, wanted}} : std::nullopt;
  }

  /// Text to append to a message about another replica, such as " ('Master' is at tcp -h host -p 4061)".
  [[nodiscard]] std::string location_suffix(const self_description& other) const {
    const std::string location = options.format_endpoints ? options.format_endpoints(other.report) : std::string{};
    return location.empty() ? location : fmt::format(" ('{}' is at {})", other.name, location);
  }

  /// Fails if the report that another replica has just sent shows a release before `oldest_peer`. Never check a
  /// stored report, because the replica may have been upgraded since.
  [[nodiscard]] result<void> check_release(std::string_view name, byte_view its_report) const {
    return options.read_version ? check_peer_release(name, options.read_version(its_report)) : result<void>{};
  }

  void send(peer_id to, message content, std::uint8_t version = handshake_version) {
    effects.messages.push_back({to, version, std::move(content)});
  }

  /// Closes a session that was granted after this replica had stopped waiting for it.
  void decline_session(peer_id with, session_id id) {
    send(with,
         closed{id, refusal::session_unwanted,
                fmt::format("'{}' has stopped waiting for this session to open", options.name)},
         options.versions.min);
  }

  void complete(ticket id, result<serial> outcome) { effects.completions.push_back({id, std::move(outcome)}); }
  void complete_command(ticket id, const result<void>& outcome) {
    complete(id, outcome.transform([this] { return history().last; }));
  }

  void report(event_kind kind, std::string replica_name, std::string text,
              std::optional<refusal> reason = std::nullopt) {
    effects.events.push_back({kind, std::move(replica_name), history().last, std::move(text), reason});
  }

  void begin_write(write_purpose purpose, commit write) {
    MUSTER_INVARIANT(is_store_idle() && !effects.persist, "the store gets one write at a time");
    pending_write_ = purpose;
    effects.persist = std::move(write);
  }
  write_purpose end_write(const result<void>& outcome, instant now) {
    MUSTER_INVARIANT(!is_store_idle(), "each outcome belongs to a write");
    outcome ? journal.succeed() : journal.fail(now);
    if (!outcome && pending_write_ == write_purpose::data) storage_refusal = {outcome.error().message, now};
    return std::exchange(pending_write_, write_purpose::none);
  }
  [[nodiscard]] write_purpose pending_write() const noexcept { return pending_write_; }
  [[nodiscard]] bool is_store_idle() const noexcept { return pending_write_ == write_purpose::none; }
  [[nodiscard]] bool is_writing() const noexcept { return !is_store_idle() || is_saving_file; }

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
  const state_view* state_{nullptr};
  write_purpose pending_write_{write_purpose::none};
};

}  // namespace muster::grid::replication
