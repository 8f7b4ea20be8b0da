#pragma once

#include <memory>
#include <optional>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/messaging/link_driver.hpp"
#include "muster/cluster/messaging/local_paths.hpp"

namespace muster::cluster {

/// Carries messages and watches between this node's actors and those of its peers. A member's `node_actor`, its
/// `gateway_actor` and a guest's actor each own one. Internal to this folder.
class exchange {
 public:
  using context = actor_context<node_message>;

  exchange(actor_system& system, const std::shared_ptr<node_state>& state, std::shared_ptr<const arrivals> incoming,
           link_driver::owner served);

  [[nodiscard]] link_driver& links() noexcept { return links_; }
  [[nodiscard]] local_paths& paths() noexcept { return paths_; }

  void handle(context& self, const node_input::flush_link& input);
  void handle(context& self, const node_input::link_losses& input);
  void handle(context& self, node_input::link_message& input);
  void handle(context& self, const node_input::local_ended& input);
  void handle(context& self, const node_input::recheck_path& input);

  /// Carries out the effects that concern links and watches.
  void apply(context& self, const ready& effects);

 private:
  [[nodiscard]] std::optional<delivery_failure> deliver(const actor_node& from, const tell& message);
  /// Tells the sender of a `path_question` which actor lives at the local path that it asks about.
  [[nodiscard]] std::optional<delivery_failure> answer_path_question(const actor_node& from, const tell& question);
  void set_watched(context& self, const local_watch& request);

  actor_system& system_;
  const std::shared_ptr<const arrivals> arrivals_;
  const link_driver::owner owner_;
  local_paths paths_;
  link_driver links_;
};

}  // namespace muster::cluster
