#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "muster/cluster/guests/relay.hpp"
#include "muster/cluster/guests/tunnel_actor.hpp"

namespace muster::cluster::guests {

/// Builds the member list that this node sends to its guests. Call it in the node's actor.
[[nodiscard]] member_list list_members(const node_core& core);

/// The actor that manages a member's links to guests. It sends each connected guest the member list, and the
/// registrations under the keys that the guest follows. It is separate from the node's actor, so that guests cannot
/// delay the failure detector.
class gateway_actor final : public tunnel_actor {
 public:
  gateway_actor(std::reference_wrapper<actor_system> system, options settings, actor_node self,
                std::shared_ptr<node_state> member, std::shared_ptr<relay> ways,
                std::shared_ptr<const arrivals> incoming);

  void on_stop(context& self) override;

 private:
  struct follower {
    std::uint64_t visit{0};
    std::set<std::string> keys{};
  };

  void handle_input(context& self, node_message& message) override;
  void handle_notice(context& self, const actor_node& peer, notice& received) override;
  void handle_lost_notice(const actor_node& peer) override;
  void handle_traffic(const link_traffic& traffic) override;
  instant advance(context& self) override;
  send_outcome send_frame(const std::string& peer, byte_view frame) override { return relay_->send(peer, frame); }

  [[nodiscard]] bool is_leaving() const noexcept { return member_->is_shutting_down || member_->was_asked_to_leave; }
  void handle_answer(const looked_up& found);
  void handle_changes(const cluster_changed& update);
  void inform(const std::string& guest, const notice_content& content);
  void drop_key(const std::string& guest, const std::string& key);
  void drop_keys(const std::string& guest, const follower& known);
  void close_link(const actor_node& guest);

  const std::shared_ptr<node_state> member_;
  const std::shared_ptr<relay> relay_;
  std::map<std::string, follower> followers_;
  /// For each key, the guests that have received its registrations, and so must be sent its changes.
  std::map<std::string, std::set<std::string>, std::less<>> informed_;
  instant next_sweep_{};
};

}  // namespace muster::cluster::guests
