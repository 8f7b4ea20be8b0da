#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/lease/arbitration.hpp"
#include "muster/cluster/lease_holder.hpp"

namespace muster::cluster {

/// Manages a cluster node's *lease holders*: system actors that run work which only one node may run at a time
/// (lease_holder.hpp). It renews the lease that lets them run that work, and sends them `lease_update`. The node's
/// actor owns the group. Internal to this folder.
class lease_controller {
 public:
  /// `arbitrated` is null without an arbiter. Lease holders call `on_lease_request` with their path, on any thread.
  /// That callback must make the node's actor call `handle_lease_request`.
  lease_controller(const node_core& core, const actor_executor& clock, std::unique_ptr<arbitration> arbitrated,
                   std::function<void(const std::string&)> on_lease_request) noexcept
      : core_{core},
        clock_{clock},
        arbitration_{std::move(arbitrated)},
        on_lease_request_{std::move(on_lease_request)} {}

  void add(actor_ref<lease_update> lease_holder);
  [[nodiscard]] const std::vector<actor_ref<lease_update>>& lease_holders() const noexcept { return lease_holders_; }

  /// Begins, extends or ends this node's lease, its permission to run singletons and entities. Call it after each input
  /// to the membership protocol.
  void renew_lease();
  /// If the members have changed, updates the lease and notifies the lease holders. `effects` is a result of
  /// `node_core::poll_ready`. Call this function before the frames in `effects` are sent, because those frames may let
  /// other nodes take over the lease holders' work.
  void handle_effects(const ready& effects);
  void handle_connection_refused(std::string_view address);
  void set_holds_readiness(bool holds_readiness);
  /// Handles a message that could not be delivered to another node. Returns true if it was from one lease holder to
  /// another; the caller must then not report it as a dead letter. If the recipient does not exist, the sending lease
  /// holder gets `lease_holder_absent`. For a one-way message to a path below a lease holder, that lease holder gets
  /// `lease_holder_lost_tell`. A lease holder gets these reports only if it accepts their types.
  [[nodiscard]] bool handle_lost(const lost_message& message) const;

  /// True if a node that wants to leave the cluster must first call `hand_over`.
  [[nodiscard]] bool delays_leave() const noexcept { return !lease_holders_.empty() && !has_ended_; }
  /// Asks the lease holders to hand over their work. Calls `on_done` on any thread when they are done. Repeated calls
  /// do nothing.
  void hand_over(std::function<void()> on_done);
  /// Permanently ends this node's lease, its permission to run singletons and entities.
  void end();
  /// True after `end` while the node is still removing its entry from the arbiter's record, and so should not leave
  /// yet.
  [[nodiscard]] bool is_releasing() const { return arbitration_ && arbitration_->is_releasing(clock_.now()); }
  /// When to call `renew_lease` and `poll_arbitration`.
  [[nodiscard]] instant next_deadline() const {
    return arbitration_ ? arbitration_->next_deadline(clock_.now()) : instant_never;
  }

  // Call the next four functions only if the node has an arbiter.
  void handle_lease_request(const std::string& lease_holder_path);
  void handle_answer(const result<arbiter::record>& answer);
  [[nodiscard]] bool has_read_lease_record() const noexcept { return arbitration_->answered_call() != 0; }
  [[nodiscard]] arbitration::effects poll_arbitration() { return arbitration_->poll_effects(clock_.now()); }

 private:
  /// Begins, extends or ends the lease. Returns true if the lease has ended or a new lease has begun.
  bool update_lease();
  /// Records that no removed member runs at this address any more. Returns true if that was not known.
  bool handle_vacated(std::string_view address);
  [[nodiscard]] duration vote_time() const noexcept;
  void notify_lease_holders();
  [[nodiscard]] lease_update with_arbitration(lease_update update, const std::string& lease_holder_path) const;

  const node_core& core_;
  const actor_executor& clock_;
  const std::unique_ptr<arbitration> arbitration_;
  const std::function<void(const std::string&)> on_lease_request_;
  // For each lease holder that has requested the lease, the number of the first call to the arbiter after that request.
  // The lease holder gets no lease until that call is answered, because an older answer may omit a node that took over
  // the work before the lease holder existed here.
  std::map<std::string, std::uint64_t> first_calls_;
  std::vector<actor_ref<lease_update>> lease_holders_;
  std::map<actor_node, instant> refusing_;  // the members that have refused a connection, and when they last did
  // The members that were removed without a proof of their exit, by address. The oldest is first.
  std::deque<std::pair<std::string, actor_node>> removed_;
  std::set<actor_node> exited_;  // for the next `lease_update`
  std::shared_ptr<actor_kernel::lease> lease_;
  node_incarnation lease_incarnation_;
  // The highest `node_core::quorum_expiry` so far; the lease ends no later than this. The current `quorum_expiry` can
  // drop suddenly when a member leaves, so using the highest value gives the singletons and entities time to stop
  // cleanly.
  instant quorum_until_{instant::min()};
  // Sent to the lease holders during `hand_over`. When they have released all their copies, its deleter calls
  // `on_done`.
  std::weak_ptr<void> leave_guard_;
  bool holds_readiness_{false};
  bool is_handing_over_{false};
  bool has_ended_{false};
};

}  // namespace muster::cluster
