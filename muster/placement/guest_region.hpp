#pragma once

#include <memory>
#include <variant>

#include "muster/actor/actor.hpp"
#include "muster/cluster/path_messages.hpp"
#include "muster/cluster/tenant.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {

struct guest_retry {
  static constexpr bool skips_dead_letter = true;
};

/// Takes the place of the `region_actor` on a guest, which has no say in moves and does not know the owners. It sends
/// all messages to one member that has the region, its *proxy*, which routes them as its own. Internal to this folder.
class guest_region final : public actor<std::variant<cluster::tenant_news, cluster::path_answer, guest_retry>> {
 public:
  explicit guest_region(std::shared_ptr<dispatcher> region_dispatcher) : dispatcher_{std::move(region_dispatcher)} {}

  void on_start(context& self) override;
  void receive(context& self, message_type input) override;
  void on_terminated(context& self, const terminated& notice) override;
  void on_stop(context& /*self*/) override { dispatcher_->close(); }

 private:
  enum class circle : bool { gateway, others };

  void handle(context& self, cluster::tenant_news& update);
  void handle(context& self, const cluster::path_answer& answer);
  void handle(context& self, guest_retry);
  /// Asks these members whether they have the region.
  void ask(const context& self, circle asked) const;
  void drop_proxy(context& self);
  [[nodiscard]] bool reaches(const actor_node& node) const;

  const std::shared_ptr<dispatcher> dispatcher_;
  const region_setup& setup_{dispatcher_->setup()};
  std::shared_ptr<const cluster::member_snapshot> members_{std::make_shared<cluster::member_snapshot>()};
  any_ref proxy_;  // null, or it ends when its member begins to leave
  std::shared_ptr<void> leave_guard_;
  instant leave_by_{instant_never};
};

}  // namespace muster::placement
