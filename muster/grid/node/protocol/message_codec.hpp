#pragma once

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/node/protocol/known_grid.hpp"
#include "muster/grid/node/protocol/messages.hpp"
#include "muster/grid/node/protocol/running_server.hpp"
#include "muster/grid/node/protocol/stored_plans.hpp"

namespace muster::grid::node::protocol {

/// Encodes a message. tests/golden/nodes-*.hex have an example of each.
///
///     a message, or a request's command    its index in its `std::variant` (one byte), then its members in order
///     integer, duration, float             unsigned LEB128; a duration in nanoseconds, and a float as its bits
///     boolean, enumerator                  one byte
///     string, proxy, sequence              the size as LEB128, then the content; a proxy is in Ice's encoding 1.1
///     optional                             a boolean, then the value if there is one
///     uuid                                 16 bytes
[[nodiscard]] bytes encode(const to_replica& message);
[[nodiscard]] bytes encode(const to_node& message);

/// Both decoders accept untrusted input, and fail with `corrupt` if it is malformed.
[[nodiscard]] result<to_replica> decode_to_replica(byte_view input);
[[nodiscard]] result<to_node> decode_to_node(byte_view input);

/// These two functions encode and decode a master's request to a slave to read a file or to call an admin facet. The
/// same request to a node is wrapped in a `to_node` message instead.
[[nodiscard]] bytes encode_inspection(const inspection& message);
[[nodiscard]] result<inspection> decode_inspection(byte_view input);

[[nodiscard]] bytes encode_running_server(const running_server& server);
[[nodiscard]] result<running_server> decode_running_server(byte_view input);

[[nodiscard]] bytes encode_known_grid(const known_grid& grid);
[[nodiscard]] result<known_grid> decode_known_grid(byte_view input);

[[nodiscard]] bytes encode_stored_plans(const stored_plans& plans);
[[nodiscard]] result<stored_plans> decode_stored_plans(byte_view input);

/// A hash of the plan. Nodes store it, so it must be the same in all releases.
[[nodiscard]] std::uint64_t fingerprint_of(const catalog::descriptor::server_plan& plan);

}  // namespace muster::grid::node::protocol
