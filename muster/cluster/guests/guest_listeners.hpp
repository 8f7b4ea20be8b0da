#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "muster/cluster/guests/guest_view.hpp"
#include "muster/cluster/messaging/node_state.hpp"

namespace muster::cluster::guests {

/// Publishes a `guest_view` to the subscribers, observers and lease holders in the guest's process, as `node_actor`
/// does on a member. Only the guest's actor uses it.
class guest_listeners final : private registrations {
 public:
  guest_listeners(node_state& state, const guest_view& view) noexcept : state_{state}, view_{view} {}

  /// These three functions handle the program's requests. Before calling one, publish the pending changes of the
  /// `guest_view`.
  void handle(const node_input::subscription& input);
  void handle(const node_input::add_lease_holder& input);
  void handle(const node_input::run_callback& input);

  void publish(const guest_view::effects& effects);
  /// Asks the lease holders (the actors that manage singletons and entities) to send their buffered messages, and calls
  /// `on_done` on any thread when they have finished.
  void hand_over(std::function<void()> on_done);
  /// Calls `function`, and logs any exception that it throws.
  void call_user_code(std::string_view doing, const std::function<void()>& function) const noexcept;

 private:
  [[nodiscard]] std::shared_ptr<const member_snapshot> members() const;
  void notify_lease_holders(const std::shared_ptr<void>& leave_guard) const;

  [[nodiscard]] actor_node self() const override { return view_.snapshot().self; }
  [[nodiscard]] result<bool> add(const gossip::shared_text& key, const gossip::entry& entry) override;
  bool remove(const gossip::shared_text&, const gossip::entry&) override { return false; }
  void withdraw_own() override {}
  void for_each_entry(std::string_view key,
                      const std::function<void(const gossip::origin_id&, const gossip::entry&)>& visit) const override;
  void for_each_own(const std::function<void(const gossip::shared_text&, const gossip::entry&)>&) const override {}
  [[nodiscard]] bool is_reachable(const actor_node& node) const override;
  void observe(std::shared_ptr<registration_observer> observer) override;
  void stop_observing(const registration_observer& observer) override;

  node_state& state_;
  const guest_view& view_;
  node_listeners listeners_;
};

}  // namespace muster::cluster::guests
