#include "muster/cluster/wire/request_header.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/kernel/timer_key.hpp"
#include "muster/base/codec.hpp"

namespace muster::cluster {
namespace {

using std::chrono::microseconds;

void write_request(byte_writer& out, const actor_kernel::request_record& request, instant now) {
  // Encode the remaining time as at least 1, because 0 means that the request has no deadline.
  const microseconds left =
      request.expires() ? std::max(std::chrono::ceil<microseconds>(request.time.deadline - now), microseconds{1})
                        : microseconds{0};
  out.size(request.ask);
  out.size(static_cast<std::uint64_t>(left.count()));
  out.u8(request.depth);
  out.string(request.origin ? request.origin->name : std::string_view{});
  if (request.origin) out.size(request.origin->incarnation.value());
}

actor_kernel::request_ptr read_request(byte_reader& in, std::shared_ptr<const actor_node> sender,
                                       const actor_node& self, instant now) {
  constexpr auto left_max = static_cast<std::uint64_t>(std::chrono::floor<microseconds>(duration::max()).count());
  const std::uint64_t ask = in.size();
  if (ask == 0) return nullptr;
  const microseconds left{static_cast<microseconds::rep>(std::min(in.size(), left_max))};
  const std::uint8_t depth = in.u8();
  std::shared_ptr<const actor_node> origin = std::move(sender);
  if (const std::string_view name = in.string(); !name.empty()) {
    const actor_node named{std::string{name}, node_incarnation{in.size()}};
    origin = named == self ? nullptr : std::make_shared<const actor_node>(named);
  }
  if (in.failed()) return nullptr;
  const instant deadline = left == microseconds{0} ? instant_never : actor_kernel::deadline_after(now, left);
  return new actor_kernel::request_record{ask, {now, deadline}, depth, std::move(origin)};
}

void write_trace(byte_writer& out, const trace_context& trace) {
  for (const std::uint64_t half : trace.trace_id) out.u64(half);
  out.u64(trace.span_id);
  out.u8(trace.flags);
  out.string(trace.state);
}

actor_kernel::trace_ptr read_trace(byte_reader& in) {
  if (in.at_end()) return nullptr;
  // A braced list is evaluated from left to right, so the fields are read in order.
  trace_context trace{{in.u64(), in.u64()}, in.u64(), in.u8(), std::string{in.string()}};
  return in.failed() ? nullptr : actor_kernel::share(std::move(trace));
}

}  // namespace

bytes encode_record(const actor_kernel::request_record* request, const actor_kernel::shared_trace* trace, instant now) {
  constexpr std::size_t usual_bytes = 48;
  if (request == nullptr && trace == nullptr) return {};
  byte_writer out;
  out.reserve(usual_bytes);
  request != nullptr ? write_request(out, *request, now) : out.size(0);
  if (trace != nullptr) write_trace(out, trace->context);
  return std::move(out).take();
}

decoded_record decode_record(byte_view input, std::shared_ptr<const actor_node> sender, const actor_node& self,
                             instant now) {
  byte_reader in{input};
  // Ignore any trailing bytes, because a later release may append fields.
  return {read_request(in, std::move(sender), self, now), read_trace(in)};
}

}  // namespace muster::cluster
