#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/bytes.hpp"

/// Implements the Ice object `node` (slice/Muster/Cluster.ice) without the Ice runtime. It has `deliver` and the four
/// operations of every Ice object, such as `ice_ping`. See the chapter "The Ice Protocol" of Ice's manual. Internal to
/// this directory.
namespace muster::net {

enum class request_form : std::uint8_t { single, batch };

/// Executes a request message; `body` is what follows its header. Adds the arguments of `deliver` to `frames`. For a
/// twoway request, sets `reply` to the body of the reply message. Returns false if the message is malformed, or if a
/// oneway request has wrong parameters, because no reply could report that.
[[nodiscard]] bool call_node_object(request_form form, byte_view body, std::vector<bytes>& frames, bytes& reply);

}  // namespace muster::net
