#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "muster/cluster/lease_holder.hpp"
#include "muster/placement/dispatcher.hpp"
#include "muster/placement/host_majority.hpp"
#include "muster/placement/ownership.hpp"
#include "muster/placement/proxy.hpp"
#include "muster/placement/region.hpp"
#include "muster/placement/stranded_asks.hpp"

namespace muster::placement {

enum class region_timer : std::uint8_t {
  retry,
  idle_sweep,
  allow_restart,
  handover_timeout,
  first_host_wait,
  review_pinned,
  guests_wait,
  successor_wait,
  peers_wait,
};

/// Reports that this leaving node has finished all work that might still have sent to the singleton or the entities.
struct node_drained {
  static constexpr bool skips_dead_letter = true;
};

/// The region's actor is a *lease holder* of the cluster node (see lease_holder.hpp). `lease_update` carries that
/// node's state. `lease_holder_absent` names another node that does not have this region.
using region_message =
    std::variant<cluster::lease_update, cluster::lease_holder_absent, status, host_request, actor_ended, region_timer,
                 node_drained, proxy_request, cluster::lease_holder_lost_tell>;

/// The system actor that manages one singleton or one kind of entities on this node (see `region`). `core_` decides
/// which of those actors run here. This actor passes its input to `core_`, and applies the decisions to the
/// `dispatcher`. Users' messages do not pass through this actor. Internal to this folder.
class region_actor final : public actor<region_message> {
 public:
  explicit region_actor(std::shared_ptr<dispatcher> region_dispatcher);

  void on_start(context& self) override;
  void receive(context& self, region_message input) override;
  void on_terminated(context& self, const terminated& notice) override;
  void on_drained(context& self) override;
  void on_stop(context& self) override;

 private:
  void handle(context& self, cluster::lease_update& update);
  void handle(context&, const cluster::lease_holder_absent& notice) { core_.handle_absent(notice.node); }
  void handle(context&, const cluster::lease_holder_lost_tell& lost) {
    proxy_.handle_lost_tell(slot_of(setup_.kind, lost.key));
  }
  void handle(context& self, const status& received);
  void handle(context& self, host_request& request);
  void handle(context& self, const actor_ended& notice);
  void handle(context& self, region_timer timer);
  void handle(context& self, const node_drained&);
  void handle(context& self, const proxy_request& request);

  void update_host_conditions(context& self, const cluster::lease_update& update);
  /// Advances the agreement on the hosts, and passes its results on to `core_` and to `actors_lease_`.
  void apply_majority(instant now);
  /// Begins, extends or ends the lease of this region's actors.
  void set_actors_lease(instant expiry, instant now);
  void update_peers();
  [[nodiscard]] bool should_become_candidate() const noexcept {
    return has_factory_ && core_.is_admitted() && !majority_.is_candidate();
  }
  /// Carries out the effects. Returns true if that gave `core_` new input; then call `core_.poll_effects` again.
  bool apply(context& self, ownership::effects effects);
  /// Forwards the messages of detaching guests, and sends the guests their `proxy_status`. Returns true if that gave
  /// `core_` new input.
  bool serve_guests(context& self);
  void begin_departure(context& self);
  void start_handover_timer(context& self);
  void begin_draining(context& self);
  void begin_handover(context& self);
  void advance_departure(context& self);
  /// Rebuilds the list of keys whose actors are still finishing their work here, or schedules that if it is not due
  /// yet. Returns true if `core_` was given a new list.
  bool review_pinned(context& self, const slot_set& stopping);
  void warn_of_destroyed_coroutines(context& self);
  void warn_if_stalled(context& self);
  /// Explains why this node cannot run the singleton or the entities. Empty if it can, or if it is leaving. If `host`
  /// was not called here, it is also empty unless messages are waiting and no other host is known.
  [[nodiscard]] std::string blocker() const;
  void warn_of_blocker(context& self);
  void start_singleton(context& self);
  [[nodiscard]] bool is_leaving() const noexcept { return departure_ > departure::awaits_guests; }
  [[nodiscard]] bool is_syncing() const noexcept {
    return members_ && members_->view == cluster::view_state::gathering;
  }
  /// True if this leaving node should wait beyond `handover_timeout`.
  [[nodiscard]] bool is_handover_advancing(instant now) const;
  [[nodiscard]] bool has_handed_over(instant now) const;

  /// The stages of leaving the cluster. First the node's guests get a moment to send their last messages. Then its
  /// actors keep running until another node claims them, or until no unfinished work on this or another leaving node
  /// can need them.
  enum class departure : std::uint8_t { none, awaits_guests, awaits_successor, drains, serves_peers, hands_over };
  enum class review : std::uint8_t { none, scheduled, due };
  /// The deadlines for the handoff of a leaving node.
  struct handover_limit {
    timer_id timer;
    instant hosts_until{};   ///< until this time, assume that a node that started with this one may yet become a host
    instant guests_until{};  ///< the end of the wait for guests that are still sending, and of the batches
    /// The deadline for sending unhandled messages to the next host; it may be after `handover_timeout`.
    instant backlogs_until{};
  };

  struct blocker_report {
    std::string of_node;  ///< why the cluster node's state prevents hosting; empty if it does not
    std::string outage;   ///< why this side of a partition has no majority of the hosts; empty if it has
    std::string last_logged;
    duration lasted{0};
  };

  const std::shared_ptr<dispatcher> dispatcher_;
  const region_setup& setup_;
  ownership core_;
  host_majority majority_;
  std::set<actor_node> silenced_;         // from the last `lease_update`
  std::set<actor_node> possible_owners_;  // likewise
  std::set<actor_node> excluded_;         // the last result of `majority_.excluded`
  stranded_asks stranded_;
  proxy proxy_;
  std::shared_ptr<const actor_kernel::lease> lease_;  // this node's time-limited permission to run the actors, or null
  // The lease that the actors check, or null. It ends with `lease_`, or earlier without a majority of the hosts.
  std::shared_ptr<actor_kernel::lease> actors_lease_;
  instant defers_votes_until_{instant::min()};  // until then, a heartbeat without a change causes no `on_drained`
  std::function<void(const any_ref&)> on_singleton_start_;
  std::function<void()> request_lease_;  // requests a lease from the arbiter; null while too few members are reachable
  duration stalled_for_{0};
  blocker_report blocker_;
  std::size_t failed_starts_{0};  // the singleton's consecutive failures to start
  // Set while this node leaves the singleton to other hosts, after repeated failures to start it. The node offers to
  // host again when this time has passed and no other host is left.
  std::optional<instant> hosting_paused_until_;
  std::shared_ptr<const cluster::member_snapshot> members_;  // null before the first `lease_update`
  // The condition under which this node offers to host, if it is able to.
  ownership::offer offer_{ownership::offer::always};
  bool has_quorum_{true};  // the number of reachable members exceeds half the number of seeds
  bool has_factory_{false};
  bool has_just_started_singleton_{false};
  departure departure_{departure::none};
  // The deadlines for stopping; set once this leaving node starts to wait for its unfinished work.
  std::optional<actor_kernel::stop_schedule> stop_times_;
  review review_{review::none};  // the state of the timer for `review_pinned`
  std::size_t pinned_count_max_{0};
  std::size_t ended_count_{0};             // the actors that have ended on this node
  instant progressed_at_{instant::min()};  // when `ended_count_` last reached a multiple of `progress_actors`
  std::uint64_t reported_coroutines_{0};
  std::shared_ptr<void> leave_guard_;  // the node cannot leave the cluster while this is held
  handover_limit handover_;
  // Delays the start of the region's actors if this node sees no other node that may run them. A node that is
  // partitioned may still be running them, until its lease expires (see `update_host_conditions`). The optional is set
  // while the node has `lease_` and reaches enough members, even after the timer has fired.
  std::optional<timer_id> first_host_timer_;
};

}  // namespace muster::placement
