#pragma once

#include <memory>

#include "muster/cluster/arrivals.hpp"
#include "muster/cluster/peer_link.hpp"

namespace muster::cluster {

/// Passes a packet to its link, and puts the messages that are now in order into their mailboxes. It runs on the thread
/// that has read the packet. Only messages for the node itself go through the node's actor, as
/// `node_input::link_message`. Internal to this folder.
void receive_packet(const arrivals& incoming, const std::shared_ptr<peer_link>& link, const links::packet& arrived);

}  // namespace muster::cluster
