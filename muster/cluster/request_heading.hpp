#pragma once

#include <cstddef>
#include <memory>

#include "muster/actor/request_record.hpp"
#include "muster/actor/trace.hpp"
#include "muster/base/bytes.hpp"

/// The *record* of a message on a link holds its `request_record` and its trace. See
/// docs/internals/protocols/links.md. Internal to this folder.
namespace muster::cluster {

inline constexpr std::size_t record_bytes_max = 1024;

/// Either may be null; if both are, the result is empty. Clocks differ, so the time that is left at `now` travels.
[[nodiscard]] bytes encode_record(const actor_kernel::request_record* request, const actor_kernel::shared_trace* trace,
                                  instant now);

/// True if the record is that of an ask's request.
[[nodiscard]] inline bool is_of_request(byte_view record) noexcept { return !record.empty() && record.front() != 0; }

/// Each is null if the record lacks it, or if it is malformed.
struct decoded_record {
  actor_kernel::request_ptr request{};
  actor_kernel::trace_ptr trace{};
};
/// `sender` has encoded the record, and is null if that was this node.
[[nodiscard]] decoded_record decode_record(byte_view input, std::shared_ptr<const actor_node> sender,
                                           const actor_node& self, instant now);

}  // namespace muster::cluster
