// Fuzzes the frames and notices between guests and cluster members, the shape notices of links, and the notices of
// unanswered asks. Any input that decodes must survive a round trip.

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/cluster/shape.hpp"
#include "muster/cluster/wire/guest_signals.hpp"
#include "muster/cluster/wire/missing_answer.hpp"
#include "muster/cluster/wire/shape_notice.hpp"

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

void read_shape_notice(byte_view input) {
  const auto decoded = cluster::decode_shape_notice(input);
  const bytes encoded = cluster::encode_shape_notice(decoded);
  MUSTER_INVARIANT(cluster::decode_shape_notice(encoded) == decoded, "a round trip gives the same value");
  // Any string may be compared, so the name serves as the receiver's shape.
  const auto [own, announced] = decoded;
  MUSTER_INVARIANT(cluster::shapes_fit(own, announced) == cluster::shapes_fit(announced, own),
                   "both nodes reach the same verdict");
  MUSTER_INVARIANT(cluster::shapes_fit(announced, announced), "a shape fits itself");
  MUSTER_INVARIANT(cluster::shapes_fit(announced, announced.substr(0, announced.size() / 2)),
                   "a truncated shape fits the whole one");
}

void read_unanswered_notice(byte_view input) {
  byte_reader reader{input};
  MUSTER_INVARIANT(cluster::read_missing_answer(reader).code <= errc::unsupported, "this release knows the error code");
}

void run(const std::uint8_t* data, std::size_t size) {
  read_signal({data, size});
  read_notice({data, size});
  read_shape_notice({data, size});
  read_unanswered_notice({data, size});
}

const fuzz::target registered{"guest_frame", run};

}  // namespace
}  // namespace fuzz_guest_frame
