// A faulty peer sends arbitrary packets over a link, while this side sends small and large messages. The link must not
// crash, and must hold nothing once it has given up.
//
// The input is a sequence of packets. Each has a length byte.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/links/receiver.hpp"
#include "muster/links/sender.hpp"

namespace fuzz_link {
namespace {

using muster::byte_view;
namespace links = muster::links;

void receive(links::receiver& in, const links::packet& arrived) {
  std::vector<links::refusal> refusals;
  for (auto batch = in.handle_packet(arrived); batch; batch = in.handle_delivered(refusals)) {
    refusals.clear();
    links::batch_reader reader{*batch};
    for (std::uint64_t position = 0; const auto entry = reader.next(); ++position) {
      if (entry->item.content.empty()) links::add_refusal(refusals, position, links::unreadable);
    }
  }
  (void)in.take_ack();
}

void run(const std::uint8_t* data, std::size_t size) {
  links::sender out{/*epoch=*/1, /*timeout=*/std::chrono::seconds{1}};
  links::receiver in{/*batch_bytes_max=*/300};
  muster::instant now{};
  for (byte_view rest{data, size}; !rest.empty(); now += std::chrono::milliseconds{50}) {
    const std::size_t length = std::min<std::size_t>(rest[0], rest.size() - 1);
    out.add({{"/user/a", 1, "m"}, muster::bytes(100 * length)}, {});
    (void)out.handle_tick(now);
    while (out.poll_packet(now)) {
    }
    if (const auto arrived = links::decode_packet(rest.subspan(1, length))) {
      out.handle_ack(arrived->ack, now);
      receive(in, *arrived);
    }
    rest = rest.subspan(1 + length);
  }
  out.give_up();
  (void)out.take_losses();
  MUSTER_INVARIANT(out.is_idle() && out.held_bytes() == 0, "each message is acknowledged or lost");
}

const fuzz::target registered{"link", run};

}  // namespace
}  // namespace fuzz_link
