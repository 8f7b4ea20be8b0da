// Fuzzes the frames and notices between guests and cluster members. Any input that decodes must survive a round trip.

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/cluster/guests/wire.hpp"

namespace fuzz_guest_frame {
namespace {

using namespace muster;
namespace guests = cluster::guests;

void read_signal(byte_view input) {
  const auto decoded = guests::decode_signal(input);
  if (!decoded) return;
  const auto encode = [](const guests::signal& content) {
    return *guests::encode_signal(/*cluster=*/1, {"A", node_incarnation{1}}, content);
  };
  const bytes encoded = encode(decoded->content);
  const auto round_trip = guests::decode_signal(encoded);
  MUSTER_INVARIANT(round_trip && encode(round_trip->content) == encoded, "a round trip gives the same value");
}

void read_notice(byte_view input) {
  const auto decoded = guests::decode_notice(input);
  if (!decoded) return;
  const bytes encoded = guests::encode_notice(decoded->visit, decoded->content);
  const auto round_trip = guests::decode_notice(encoded);
  MUSTER_INVARIANT(round_trip && guests::encode_notice(round_trip->visit, round_trip->content) == encoded,
                   "a round trip gives the same value");
}

void run(const std::uint8_t* data, std::size_t size) {
  read_signal({data, size});
  read_notice({data, size});
}

const fuzz::target registered{"guest_frame", run};

}  // namespace
}  // namespace fuzz_guest_frame
