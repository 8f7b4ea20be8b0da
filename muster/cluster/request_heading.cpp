#include "muster/cluster/request_heading.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/timer_key.hpp"
#include "muster/base/codec.hpp"

namespace muster::cluster {

using std::chrono::microseconds;

bytes encode_request(const actor_kernel::request_record& request, instant now) {
  constexpr std::size_t usual_bytes = 16;
  // 0 means that the request has no deadline.
  const microseconds left =
      request.expires() ? std::max(std::chrono::ceil<microseconds>(request.time.deadline - now), microseconds{1})
                        : microseconds{0};
  byte_writer out;
  out.reserve(usual_bytes);
  out.size(request.ask);
  out.size(static_cast<std::uint64_t>(left.count()));
  out.u8(request.depth);
  out.string(request.origin ? request.origin->name : std::string_view{});
  if (request.origin) out.size(request.origin->incarnation.value());
  return std::move(out).take();
}

actor_kernel::request_ptr decode_request(byte_view input, std::shared_ptr<const actor_node> sender,
                                         const actor_node& self, instant now) {
  constexpr auto left_max = static_cast<std::uint64_t>(std::chrono::floor<microseconds>(duration::max()).count());
  if (input.empty()) return nullptr;
  byte_reader in{input};
  const std::uint64_t ask = in.size();
  const microseconds left{static_cast<microseconds::rep>(std::min(in.size(), left_max))};
  const std::uint8_t depth = in.u8();
  std::shared_ptr<const actor_node> origin = std::move(sender);
  if (const std::string_view name = in.string(); !name.empty()) {
    const actor_node named{std::string{name}, node_incarnation{in.size()}};
    origin = named == self ? nullptr : std::make_shared<const actor_node>(named);
  }
  // A later release may add fields.
  if (in.failed()) return nullptr;
  const instant deadline = left == microseconds{0} ? instant_never : actor_kernel::deadline_after(now, left);
  return new actor_kernel::request_record{ask, {now, deadline}, depth, std::move(origin)};
}

}  // namespace muster::cluster
