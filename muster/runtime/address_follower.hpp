#pragma once

#include <memory>
#include <optional>
#include <set>

#include "muster/cluster/node.hpp"
#include "muster/config/ip_network.hpp"

namespace muster::cluster {

/// Makes a member that listens on a wildcard address rejoin when its machine's address changes. A running node cannot
/// change its address, so its peers would otherwise keep replying to the old one. Internal to this folder.
///
/// A rejoin restarts singletons and entities, so it requires two conditions. First, the machine has an address that the
/// node does not publish. Second, the node has not joined yet, or has lost its *main address*, through which it reaches
/// the other members.
class address_follower final : public actor<bool> {
 public:
  /// The machine's external IP addresses at the time when the node's current transport was created.
  using addresses_at_start = actor_kernel::guarded<std::set<config::ip_address>>;

  /// `published` holds the machine's addresses from when the node's transport was created. The actor stops when that
  /// weak pointer expires.
  address_follower(std::reference_wrapper<actor_system> system, std::shared_ptr<node> member,
                   std::weak_ptr<addresses_at_start> published)
      : system_{system.get()}, node_{std::move(member)}, published_{std::move(published)} {}

  void on_start(context& self) override;
  void receive(context& self, bool tick) override;

 private:
  actor_system& system_;
  const std::shared_ptr<node> node_;
  const std::weak_ptr<addresses_at_start> published_;
  std::optional<config::ip_address> main_address_;
};

}  // namespace muster::cluster
