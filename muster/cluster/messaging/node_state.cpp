#include "muster/cluster/messaging/node_state.hpp"

#include <algorithm>

#include "muster/cluster/messaging/peer_link.hpp"
#include "muster/cluster/wire/frame.hpp"

namespace muster::cluster {

std::shared_ptr<peer_link> node_state::link_to(const std::string& name) const {
  return links.with([&](const link_map& known) {
    const auto found = known.find(name);
    return found != known.end() ? found->second : nullptr;
  });
}

std::shared_ptr<peer_link> node_state::link_to(const actor_node& member) const {
  auto link = link_to(member.name);
  if (link && link->settings().peer.incarnation != member.incarnation) link = nullptr;
  return link;
}

void node_state::configure(const actor_system& system, const options& settings,
                           std::shared_ptr<const inbound_codecs> decoders) {
  kernel = system.kernel();
  codecs = std::move(decoders);
  frame_bytes_max = settings.frame_bytes_max;
  gossip_options = settings.gossip;
  gossip_interval = settings.gossip.gossip_interval.count();
  gossip_interval_max = std::max(gossip::options{}.gossip_interval, settings.membership.removed_horizon / 12);
  inbox.set_limits({.bytes_max = settings.arrived_bytes_max,
                    .urgent_frame_bytes_max = settings.membership.message_bytes_max + frame_overhead_bytes_max});
}

}  // namespace muster::cluster
