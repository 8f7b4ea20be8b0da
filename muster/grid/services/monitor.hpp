#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/daemon/settings/service_settings.hpp"
#include "muster/grid/services/output_backoff.hpp"
#include "muster/grid/services/probe.hpp"
#include "muster/grid/services/silence_count.hpp"

namespace muster::grid::services {

/// An edit that the caller must store. The caller must then pass the outcome to `monitor::handle_outcome`.
struct proposal {
  catalog::service_edit edit;
  std::string subject;  ///< the id of the instance or the adapter
};

/// The milliseconds that each running TTL has left, by the id of its check.
using ttl_remainders = std::map<std::string, std::int64_t>;

/// Selects all running TTLs, or only those that a start or a stall has *extended* since their last renewal.
enum class ttl_scope : std::uint8_t { all, extended };

/// The latest results of the checks whose stored output is older, by the id of the check.
using unstored_results = catalog::named_map<catalog::check_result>;

/// Times the health checks of a master or an agent: it expires TTLs, schedules probes, and removes instances that have
/// been critical for too long. Its timers are not stored, so a new master starts each of them from the beginning.
/// Sans-IO, and owned by one strand.
class monitor {
 public:
  /// The monitor's output. Propose these edits in order, and before any edit that a later `handle_request` returns.
  struct ready {
    std::vector<proposal> proposals;
    std::vector<probe> probes;
  };

  explicit monitor(daemon::service_settings settings) : settings_{std::move(settings)} {}
  monitor(const monitor&) = delete;
  monitor& operator=(const monitor&) = delete;

  /// Updates the set of monitored checks from `stored`. Call it after each commit, and after each change of role.
  void handle_state(const catalog::state& stored, bool is_master, instant now);
  /// Turns a caller's edit into a proposal. Returns nothing if the edit only renews a TTL: a renewal is not stored, so
  /// it needs no master. But while another change of the same instance is pending, the master proposes a renewal too.
  [[nodiscard]] std::optional<proposal> handle_request(catalog::service_edit edit, instant now);
  void handle_outcome(const proposal& proposed, bool has_succeeded, instant now);
  void handle_probe(const probe& finished, const probe_outcome& outcome, instant now);
  void handle_tick(instant now);
  [[nodiscard]] ready poll_ready() { return std::exchange(ready_, {}); }

  /// The remaining time of the TTLs. Pass the result, with the same scope, to `resume` of the next process's monitor.
  [[nodiscard]] ttl_remainders remainders(ttl_scope scope, instant now) const;
  void resume(const ttl_remainders& left, ttl_scope scope, instant now);

  [[nodiscard]] const unstored_results& unstored() const noexcept { return unstored_; }
  [[nodiscard]] instant next_deadline() const noexcept;
  [[nodiscard]] bool pauses_removal() const noexcept { return of_ttls_.is_widespread() || of_probes_.is_widespread(); }

 private:
  /// The monitoring state of one check. A dynamic adapter is monitored like an instance with a TCP check.
  struct watch {
    std::uint64_t number{0};
    std::shared_ptr<const catalog::registration> owner{};
    const catalog::service_check* check{nullptr};  ///< points into `owner`
    catalog::ref<catalog::adapter> adapter{};
    instant due_at{};  ///< when the TTL expires, or the next probe starts
    instant timer_at{instant_never};
    instant critical_since{instant_never};
    instant silent_since{instant_never};
    instant unchecked_since{instant_never};  ///< since when this process has been unable to run the check
    output_backoff outputs{};
    int grants{0};  ///< how often the TTL was extended since its last renewal
    int streak{0};  ///< consecutive successful probes if positive; consecutive failures if negative

    [[nodiscard]] bool has_ttl() const noexcept { return check->definition.kind == catalog::check_kind::ttl; }
    [[nodiscard]] duration interval() const noexcept {
      return std::chrono::milliseconds{check->definition.interval_ms};
    }
    [[nodiscard]] bool shows(catalog::health status) const noexcept {
      return check->last.status == status && !check->last.is_initial;
    }
  };

  void follow_adapter(std::string_view id);
  void follow(watch wanted);
  [[nodiscard]] duration first_probe_delay(const watch& one);
  void forget(const std::string& key);
  void grant_full_time();
  void renew(watch& one);
  void set_silent(watch& one, bool is_silent);
  void expire(watch& one);
  void start_probe(watch& one);
  void remove_if_due(watch& one);
  void report(watch& one, catalog::health status, std::string_view output);
  void note_output(watch& one, std::string output);
  void store_output_if_due(watch& one);
  [[nodiscard]] instant output_time(const watch& one) const;
  void propose(const watch& one, catalog::service_edit edit);
  void arm(watch& one);
  [[nodiscard]] bool may_propose(const watch& one) const;
  [[nodiscard]] instant removal_time(const watch& one);
  [[nodiscard]] silence_count& silence_of(const watch& one) { return one.has_ttl() ? of_ttls_ : of_probes_; }

  daemon::service_settings settings_;
  catalog::state stored_;
  bool is_master_{false};
  instant now_{};
  instant last_tick_{};
  instant last_new_probe_at_{};
  instant next_probe_at_{};
  bool is_refused_{false};  ///< the last proposal has failed
  std::unordered_map<std::string, watch> watches_;
  /// The next timer of each check, earliest first. A timer that fires early is harmless, so a TTL renewal does not
  /// reschedule it.
  std::map<std::pair<instant, std::uint64_t>, watch*> timers_;
  /// The number of pending proposals for each instance or adapter.
  std::map<std::string, std::size_t> pending_proposals_;
  unstored_results unstored_;
  silence_count of_ttls_;
  silence_count of_probes_;
  std::size_t running_probes_{0};
  std::uint64_t last_number_{0};
  ready ready_;
};

/// Whether the edit only renews a check's TTL, and so need not be stored.
[[nodiscard]] bool is_renewal(const catalog::state& stored, const catalog::service_edit& edit);

}  // namespace muster::grid::services
