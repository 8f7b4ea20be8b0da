#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/base/strong.hpp"
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/services/monitor.hpp"

namespace muster::grid::services::agents {

/// Identifies an edit that is answered later. The caller chooses the number.
using ticket = strong<struct agent_ticket_tag, std::uint64_t>;

/// A write to the agent's disk. It stores `value` under the instance's id, or erases it if there is no value.
struct stored_change {
  std::string id;
  std::optional<bytes> value;
};

/// What an agent finds on its disk.
struct stored_services {
  std::vector<catalog::registration> records{};
  bool is_from_earlier_boot{false};  ///< the machine has rebooted, so the stored check results are invalid
  ttl_remainders extended_ttls{};    ///< the TTLs that an earlier start has extended since their last renewal
};

/// Conditions of the machine that take all of the agent's instances out of service. They are not stored.
struct machine_state {
  bool is_drained{false};
  bool has_lost_address{false};

  friend bool operator==(const machine_state&, const machine_state&) = default;
};

/// The instances and checks that were registered at one agent, with their health. Sans-IO, and owned by one strand.
///
/// An edit is visible immediately, but is answered only when it is on disk. If the write fails, the edit is rolled
/// back. Health changes and definitions from files never wait for the disk, and are never rolled back.
class local_services {
 public:
  struct ready {
    std::vector<event> events;
    std::vector<probe> probes;
    /// The driver stores these changes atomically, and then calls `handle_stored`.
    std::vector<stored_change> to_store;
    std::vector<std::pair<ticket, result<void>>> answers;
  };

  /// `own` describes the agent's machine, and must have no checks.
  local_services(catalog::host own, daemon::service_settings settings, const stored_services& found, instant now);

  /// Applies a caller's edit. The `origin` of each of its checks must be set. `facts` is null if the agent has never
  /// reached a replica. Fails like `catalog::apply_at_agent`, or with the disk's error.
  ///
  /// If the grid requires a token that the caller lacks, the edit fails with `permission_denied`. The exception is the
  /// renewal of a TTL that was registered before the requirement began, so that running programs stay in service.
  void handle_edit(ticket caller, catalog::service_edit edit, std::string_view token_hash, const grid_facts* facts,
                   std::int64_t wall_clock_ms, instant now);
  /// Call it with the first facts that the agent learns. It removes the instances and checks that callers have
  /// registered until then without a token that the grid requires.
  void handle_first_facts(const grid_facts& facts, std::int64_t wall_clock_ms, instant now);
  /// Replaces all definitions from files, or fails and changes nothing. Each edit registers an instance or a check.
  [[nodiscard]] result<void> handle_definitions(std::vector<catalog::service_edit> edits, std::int64_t wall_clock_ms,
                                                instant now);
  void handle_probe(const probe& finished, const probe_outcome& outcome, instant now);
  void handle_stored(const result<void>& outcome, instant now);
  void handle_machine(machine_state state);
  void resume_ttls(const ttl_remainders& left, ttl_scope scope, instant now) { monitor_.resume(left, scope, now); }
  [[nodiscard]] ttl_remainders ttls(ttl_scope scope, instant now) const { return monitor_.remainders(scope, now); }

  [[nodiscard]] ready poll_ready(std::int64_t wall_clock_ms, instant now);
  [[nodiscard]] instant next_deadline() const noexcept;

  /// Returns the host and its instances as of the last `poll_ready`. The requests that their health checks send are
  /// left out, because they may hold secrets.
  [[nodiscard]] const catalog::hosted& shown() const noexcept { return shown_; }

 private:
  struct definitions {
    std::vector<catalog::service_edit> edits;
    std::int64_t wall_clock_ms{0};
  };
  /// The edits that one write stores.
  struct batch {
    std::vector<ticket> callers;
    /// The previous state of each edited instance, by id, for a rollback. A value is null if the instance did not
    /// exist.
    std::map<std::string, std::shared_ptr<const catalog::registration>> before;
    /// The latest definitions from files, if any came since the previous write began.
    std::optional<definitions> defined;
  };

  [[nodiscard]] result<void> apply(const proposal& proposed, std::int64_t wall_clock_ms, instant now);
  void apply_proposals(std::int64_t wall_clock_ms, instant now);
  [[nodiscard]] result<void> define(definitions wanted);
  /// Returns the pending disk write that must finish before the edit is answered, or null if it can be answered now.
  [[nodiscard]] batch* batch_for(const proposal& proposed, const result<void>& applied);
  void roll_back(const batch& failed);
  void begin_write(instant now);
  void show_changes();
  void show_host();

  catalog::host own_;
  machine_state machine_;
  catalog::state current_;
  monitor monitor_;
  catalog::state stored_;
  std::optional<catalog::state> being_stored_;
  batch writing_;
  batch waiting_;
  instant retry_at_{};  ///< when to retry after a failed write
  bool has_disk_failed_{false};
  catalog::state shown_state_;
  catalog::hosted shown_;
  ready ready_;
};

}  // namespace muster::grid::services::agents
