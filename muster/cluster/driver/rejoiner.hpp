#pragma once

#include <cstdint>
#include <memory>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/node.hpp"

namespace muster::cluster {

/// The actor that implements `options::rejoin`. It waits for the current node to end. If that node was forced to leave,
/// it starts a new node, retrying with backoff. Then it stops. Internal to this folder.
class rejoiner final : public actor<bool> {
 public:
  static constexpr duration delay_min = std::chrono::milliseconds{500};
  static constexpr duration delay_max = std::chrono::seconds{30};

  /// `delay` is the wait before the first attempt.
  rejoiner(std::reference_wrapper<actor_system> system, std::shared_ptr<node_state> state, options settings,
           attachment dependencies, duration delay);

  void on_start(context& self) override;
  /// `is_due` is false when the current node has just ended, and true when it is time for the next attempt to rejoin.
  void receive(context& self, bool is_due) override;

 private:
  [[nodiscard]] bool is_wanted() const;
  [[nodiscard]] result<void> attempt();

  actor_system& system_;
  const std::shared_ptr<node_state> state_;
  options options_;
  attachment dependencies_;
  duration delay_;
  const instant started_at_;
  prng random_;
};

/// Implements `try_join`. `delay` is passed to the new node's `rejoiner`. `is_rejoin` is true if the caller is a
/// `rejoiner`.
[[nodiscard]] result<std::shared_ptr<node>> start_node(actor_system& system, options options, attachment dependencies,
                                                       duration delay, bool is_rejoin);

}  // namespace muster::cluster
