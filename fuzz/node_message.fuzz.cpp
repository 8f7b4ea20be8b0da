// Fuzzes the messages between node daemons and registry replicas, in both directions. Also fuzzes the inspection
// requests and the endpoints that replicas send to each other.

#include <cstddef>
#include <cstdint>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/registry/state/replica_report.hpp"

namespace fuzz_node_message {
namespace {

template <typename Decode>
void check_round_trip(muster::byte_view input, Decode decode) {
  const auto message = decode(input);
  if (!message) return;
  const auto encoded = muster::grid::node::protocol::encode(*message);
  const auto round_trip = decode(encoded);
  MUSTER_INVARIANT(round_trip && muster::grid::node::protocol::encode(*round_trip) == encoded,
                   "a round trip gives the same value");
}

void run(const std::uint8_t* data, std::size_t size) {
  check_round_trip({data, size}, muster::grid::node::protocol::decode_to_replica);
  check_round_trip({data, size}, muster::grid::node::protocol::decode_to_node);
  (void)muster::grid::node::protocol::decode_inspection({data, size});
  (void)muster::grid::registry::decode_replica_report({data, size});
}

const fuzz::target registered{"node_message", run};

}  // namespace
}  // namespace fuzz_node_message
