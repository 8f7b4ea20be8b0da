#pragma once

#include <memory>

#include "muster/actor/request_record.hpp"
#include "muster/base/bytes.hpp"

/// A `request_record` as it travels on a link. See docs/internals/protocols/links.md. Internal to this folder.
namespace muster::cluster {

/// Clocks differ, so the time that is left at `now` travels.
[[nodiscard]] bytes encode_request(const actor_kernel::request_record& request, instant now);

/// `sender` has encoded the record, and is null if that was this node. Returns null for an empty or malformed input.
[[nodiscard]] actor_kernel::request_ptr decode_request(byte_view input, std::shared_ptr<const actor_node> sender,
                                                       const actor_node& self, instant now);

}  // namespace muster::cluster
