#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/bytes.hpp"

/// The Ice object `node` (slice/Muster/Cluster.ice), as any Ice client sees it: `deliver`, and the four operations of
/// every object, with which people probe a node. The source is the chapter "The Ice Protocol" of Ice's manual. Internal
/// to this folder.
namespace muster::net {

enum class request_form : std::uint8_t { single, batch };

/// Executes a request message; `body` is what follows its header. Adds the arguments of `deliver` to `frames`. For a
/// twoway request, sets `reply` to the body of the reply message. Returns false if the message is malformed, or if a
/// oneway request has wrong parameters, because no reply could report that.
[[nodiscard]] bool call_node_object(request_form form, byte_view body, std::vector<bytes>& frames, bytes& reply);

}  // namespace muster::net
