#pragma once

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/node_protocol/messages.hpp"

namespace muster::node_protocol {

/// The format is in docs/protocols/nodes.md.
[[nodiscard]] bytes encode(const to_replica& message);
[[nodiscard]] bytes encode(const to_node& message);

/// `corrupt` for malformed bytes. Any input is safe.
[[nodiscard]] result<to_replica> decode_to_replica(byte_view input);
[[nodiscard]] result<to_node> decode_to_node(byte_view input);

/// An inspection alone, as a master sends it to a slave.
[[nodiscard]] bytes encode_inspection(const inspection& wanted);
[[nodiscard]] result<inspection> decode_inspection(byte_view input);

}  // namespace muster::node_protocol
