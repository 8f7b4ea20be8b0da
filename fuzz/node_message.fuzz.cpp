// Fuzzes the messages between node daemons and registry replicas, in both directions.

#include <cstddef>
#include <cstdint>

#include "muster/base/invariant.hpp"
#include "muster/grid/node_protocol/message_codec.hpp"

namespace {

template <typename Decode>
void check_round_trip(muster::byte_view input, Decode decode) {
  const auto message = decode(input);
  if (!message) return;
  const auto encoded = muster::node_protocol::encode(*message);
  const auto round_trip = decode(encoded);
  MUSTER_INVARIANT(round_trip && muster::node_protocol::encode(*round_trip) == encoded,
                   "a round trip gives the same value");
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): the name that libFuzzer calls
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  check_round_trip({data, size}, muster::node_protocol::decode_to_replica);
  check_round_trip({data, size}, muster::node_protocol::decode_to_node);
  return 0;
}
