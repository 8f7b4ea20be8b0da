#pragma once

#include <map>
#include <memory>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/cluster/lease_holder.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/placement/dispatcher.hpp"
#include "muster/placement/proxy_messages.hpp"
#include "muster/placement/stranded_asks.hpp"

namespace muster::placement {

struct guest_retry {
  static constexpr bool skips_dead_letter = true;
};

using guest_region_message = std::variant<cluster::lease_update, cluster::path_answer, proxy_status, guest_retry>;

/// Takes the place of the `region_actor` on a guest, which takes no part in handoffs. It sends all messages to one
/// member that has the region, its *proxy*, which routes them as its own. Messages wait while the guest detaches from
/// an earlier proxy, so that they stay in order, and while there is no host. Internal to this folder.
class guest_region final : public actor<guest_region_message> {
 public:
  explicit guest_region(std::shared_ptr<dispatcher> region_dispatcher);

  void on_start(context& self) override;
  void receive(context& self, message_type input) override;
  void on_terminated(context& self, const terminated& notice) override;
  void on_stop(context& self) override;

 private:
  enum class circle : bool { gateway, others };
  struct departure {
    std::shared_ptr<void> guard;  ///< the guest cannot leave while this is held
    instant host_awaited_until;
    instant deadline;
  };

  void handle(context& self, cluster::lease_update& update);
  void handle(context& self, const cluster::path_answer& answer);
  void handle(context& self, proxy_status& received);
  void handle(context& self, guest_retry);
  /// Asks the gateway, or all other members, whether they use this singleton or kind of entities, and so can be this
  /// guest's proxy.
  void ask(const context& self, circle asked) const;
  void send_request(const actor_node& member, bool detaches) const;
  void drop_proxy(context& self);
  /// Stops waiting for a former proxy's confirmation. `lossy` are the slots for which tells may have been lost. If this
  /// guest sent tells to any of them, one dead letter is recorded.
  void end_detaching(const actor_node& member, const slot_set& lossy);
  void advance_departure(context& self);
  void fail_stranded_asks();
  [[nodiscard]] bool has_host() const noexcept;
  [[nodiscard]] bool reaches(const actor_node& node) const;

  const std::shared_ptr<dispatcher> dispatcher_;
  const region_setup& setup_{dispatcher_->setup()};
  std::shared_ptr<const cluster::member_snapshot> members_{std::make_shared<cluster::member_snapshot>()};
  any_ref proxy_;  // the proxy's `region_actor`, or null; it is reported as terminated when the proxy begins to leave
  bool is_attached_{false};  // the proxy has answered
  /// The former proxies that have yet to confirm delivery, each with the slots to which tells were sent through it.
  /// Only tells are tracked, because a lost ask is noticed anyway.
  std::map<actor_node, slot_set> detaching_;
  proxy_status status_;  // the latest status from a proxy
  stranded_asks stranded_;
  instant proxy_dropped_at_{};
  departure departure_;
};

}  // namespace muster::placement
