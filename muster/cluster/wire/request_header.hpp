#pragma once

#include <cstddef>
#include <memory>

#include "muster/actor/kernel/request_record.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/bytes.hpp"

/// The *record* of a message on a link holds its `request_record` and its trace. See
/// docs/internals/protocols/links.md. Internal to this folder.
///
///     record    ask n, or 0 for a tell | request, unless that is 0 | trace, if bytes remain
///     request   microseconds left n, or 0 | depth (1) | asking node's name | its incarnation n, if it has a name
///     trace     high and low half of its id (8 each) | span's id (8) | flags (1) | state
///
/// "n" is a number in LEB128. A width in bytes is in parentheses, and such numbers are little-endian. The asking node's
/// name is empty unless the sender forwards the request for a third node. A reader ignores fields after the trace.
namespace muster::cluster {

inline constexpr std::size_t record_bytes_max = 1024;

/// Encodes a message's request and trace metadata (its *record*). The request and the trace may each be null; if both
/// are, the result is empty. The nodes' clocks differ, so the deadline is encoded as the time remaining at `now`.
[[nodiscard]] bytes encode_record(const actor_kernel::request_record* request, const actor_kernel::shared_trace* trace,
                                  instant now);

/// True if this encoded message metadata belongs to a request (an ask), and not to a one-way message.
[[nodiscard]] inline bool is_of_request(byte_view record) noexcept { return !record.empty() && record.front() != 0; }

/// The result of `decode_record`. A field is null if its part of the record is missing or malformed.
struct decoded_record {
  actor_kernel::request_ptr request{};
  actor_kernel::trace_ptr trace{};
};
/// Decodes a message's request and trace metadata (its *record*). `sender` is the node that encoded the record, or null
/// if this node did.
[[nodiscard]] decoded_record decode_record(byte_view input, std::shared_ptr<const actor_node> sender,
                                           const actor_node& self, instant now);

}  // namespace muster::cluster
