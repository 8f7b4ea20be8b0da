#pragma once

#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/cluster/messaging/arrivals.hpp"

namespace muster::cluster {

/// Passes the packet in a frame to its link, and puts the messages that are now in order into their mailboxes. It runs
/// on the thread that has read the frame. Only messages for the node itself go through the node's actor, as
/// `node_input::link_message`. Returns false if the frame is not a valid packet of a current link. Internal to this
/// folder.
[[nodiscard]] bool receive_packet(const arrivals& incoming, byte_view frame, std::string_view authenticated_name);

}  // namespace muster::cluster
