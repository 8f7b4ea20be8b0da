#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/lease/lease_controller.hpp"
#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/messaging/exchange.hpp"
#include "muster/cluster/messaging/node_messages.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/registrations.hpp"

namespace muster::cluster {

/// The objects that a new node actor takes over.
struct node_parts {
  std::unique_ptr<prng> random;
  std::unique_ptr<node_core> core;
  node_listeners listeners{};  ///< from the previous node, if this actor system joins a cluster again
  // `arbiter` and `arbitration` are null if no arbiter is configured.
  std::shared_ptr<muster::arbiter::port> arbiter{};
  std::unique_ptr<cluster::arbitration> arbitration{};
};

/// The actor /system/cluster/node, which owns and drives a `node_core`. The actor usually handles its whole mailbox
/// before it polls the core's effects. So one frame to a peer can carry many changes of registrations. Internal to this
/// folder.
class node_actor final : public actor<node_message>, private registrations {
 public:
  node_actor(std::reference_wrapper<actor_system> system, std::shared_ptr<node_state> state,
             std::shared_ptr<const arrivals> incoming, node_parts parts);

  void on_start(context& self) override;
  void receive(context& self, node_message message) override;
  void on_drained(context& self) override { poll_core(self); }  // normally called when the mailbox is empty
  void on_stop(context& self) override;

 private:
  // Inputs.
  template <typename Input>
  void handle(context& self, const Input& input) {
    exchange_.handle(self, input);
  }
  void handle(context& self, node_input::about_guests& input);
  void handle(context& self, node_input::frame_received& input);
  void handle(context& self, node_input::gossip_received& input);
  void handle(context& self, node_input::wake_up& input);
  void handle(context& self, node_input::link_message& input);
  void handle(context& self, node_input::finish_sending& input);
  void handle(context& self, node_input::remote_watch& input);
  void handle(context& self, node_input::run_callback& input);
  void handle(context& self, node_input::change_registrations& input);
  void handle(context& self, node_input::withdraw_more& input);
  void handle(context& self, node_input::inspect& input);
  void handle(context& self, node_input::subscription& input);
  void handle(context& self, node_input::gossip_interval& input);
  void handle(context& self, node_input::add_lease_holder& input);
  void handle(context& self, const node_input::lease_requested& input);
  void handle(context& self, const node_input::arbiter_answered& input);
  void handle(context& self, node_input::drain& input);
  void handle(context& self, const node_input::handed_over& input);
  void handle(context& self, node_input::leave& input);
  void handle(context& self, node_input::work_drained& input);
  void handle(context& self, node_input::adopt_listeners& input);
  void handle(context& self, node_input::core_ended& input);
  void handle(context& self, node_input::tick& input);
  void handle_timer(context& self);

  /// Handles membership frames, connection events and due timers. These inputs bypass the mailbox, so that a flood of
  /// messages does not delay the failure detector's pings and timeouts.
  void handle_urgent(context& self);
  void handle(context& self, const node_input::membership_received& input);
  void handle(context& self, const node_input::connection_accepted& input);
  void handle(context& self, const node_input::connection_failed& input);

  /// Calls user code. If that throws, logs the exception and returns false.
  template <typename Function>
  bool call_user_code(context& self, std::string_view activity, Function&& function) const noexcept;

  // Effects.
  void poll_core(context& self);
  void poll_arbitration(context& self);
  void apply_effects(context& self, ready effects);
  void send(const std::vector<outgoing>& frames);
  /// Reports changes of members and registrations to `cluster::node` handles, observers and subscribers. Fails the
  /// pending `ask` calls to members that are unreachable or gone.
  void publish(context& self, ready& effects);
  void stop_transport(context& self);
  /// Runs the callbacks that wait for the end of the drain period, in which a leaving node handles its last messages.
  void finish_drain(context& self);
  void add_new_observers(context& self);
  /// Sends all visible registrations to a new observer. `is_inherited` is true if the observer comes from the node that
  /// this actor system had before it joined again.
  void add_observer(context& self, const std::shared_ptr<registration_observer>& observer, bool is_inherited);
  void subscribe(context& self, const actor_ref<member_news>& subscriber);
  void report_lost(const lost_message& message) const;
  /// Logs how many incoming frames were dropped since the last report. Does nothing if that report is recent.
  void report_dropped_frames(context& self);
  void arm_timer(context& self);
  /// While the node is joining, tells the core whether it may form a cluster. If it may not, logs each new reason.
  void consult_join_guard(context& self);

  // The implementation of the `registrations` interface.
  [[nodiscard]] actor_node self() const override { return core_->self(); }
  [[nodiscard]] result<bool> add(const gossip::shared_text& key, const gossip::entry& entry) override;
  bool remove(const gossip::shared_text& key, const gossip::entry& entry) override;
  void withdraw_own() override;
  void for_each_entry(std::string_view key,
                      const std::function<void(const gossip::origin_id&, const gossip::entry&)>& visit) const override;
  void for_each_own(const std::function<void(const gossip::shared_text&, const gossip::entry&)>& visit) const override {
    core_->registrations().for_each_registration(core_->registrations().self().node, visit);
  }
  [[nodiscard]] bool is_reachable(const actor_node& node) const override { return core_->is_reachable(node); }
  void observe(std::shared_ptr<registration_observer> observer) override {
    new_observers_.push_back(std::move(observer));
  }
  void stop_observing(const registration_observer& observer) override;

  actor_system& system_;
  const std::shared_ptr<node_state> state_;
  const std::unique_ptr<prng> random_;
  const std::unique_ptr<node_core> core_;
  const std::shared_ptr<arbiter::port> arbiter_;  // may be null
  lease_controller lease_controller_;             // the actors that run singletons and entities
  exchange exchange_;
  join_guard* join_guard_{state_->join_guard.get()};  // null once the node has joined
  std::string logged_join_obstacle_;

  std::vector<std::shared_ptr<registration_observer>> observers_;
  std::vector<std::shared_ptr<registration_observer>> new_observers_;  // observers that the next `poll_core` will add
  node_listeners inherited_;  // the listeners from before a rejoin, until `adopt_listeners` takes them over
  std::vector<actor_ref<member_news>> subscribers_;
  std::vector<std::function<void()>> drain_callbacks_;
  std::vector<std::function<void()>> leave_callbacks_;
  std::shared_ptr<const member_snapshot> members_;
  std::size_t unpolled_bytes_{0};
  /// Callbacks from `node::post` and `node::change`, in order, deferred until this node has finished withdrawing its
  /// registrations.
  std::deque<std::function<void(registrations&)>> deferred_callbacks_;
  bool is_withdrawing_{false};  // `withdraw_own` has more registrations to remove
  bool awaits_release_{false};  // the drain period is over, but the arbiter may still list this node
  bool has_ended_{false};
  timer_id timer_;
  instant timer_deadline_{instant_never};
  instant next_drop_report_{instant::min()};
};

}  // namespace muster::cluster
