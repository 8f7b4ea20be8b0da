// Fuzzes cluster frames, the membership, gossip and actor messages in them, and the notices and records of links. Any
// message that decodes must survive a round trip.
//
// The first byte of the input selects the decoder.

#include <cstddef>
#include <cstdint>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/cluster/roles.hpp"
#include "muster/cluster/wire/actor_messages.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"
#include "muster/cluster/wire/link_greeting.hpp"
#include "muster/cluster/wire/link_notices.hpp"
#include "muster/cluster/wire/request_header.hpp"
#include "muster/gossip/message_codec.hpp"
#include "muster/links/credit_window.hpp"
#include "muster/membership/message_codec.hpp"

namespace fuzz_cluster_message {
namespace {

using muster::byte_view;
using muster::bytes;
namespace cluster = muster::cluster;
namespace gossip = muster::gossip;
namespace membership = muster::membership;

void read_membership(byte_view content) {
  const auto decoded = membership::decode(content);
  if (!decoded) return;
  const bytes encoded = membership::encode(*decoded);  // `round_trip` has views into these bytes
  const auto round_trip = membership::decode(encoded);
  MUSTER_INVARIANT(round_trip.has_value() && *round_trip == *decoded, "a round trip gives the same value");
}

void read_gossip(byte_view content) {
  const auto decoded = gossip::decode(content);
  if (!decoded) return;
  const auto round_trip = gossip::decode(gossip::encode(*decoded));
  MUSTER_INVARIANT(round_trip.has_value() && *round_trip == *decoded, "a round trip gives the same value");
}

void read_actor_message(byte_view content) {
  const auto decoded = cluster::decode_actor_envelope(content);
  if (!decoded) return;
  const auto round_trip = cluster::decode_actor_envelope(cluster::encode(*decoded));
  MUSTER_INVARIANT(round_trip.has_value() && *round_trip == *decoded, "a round trip gives the same value");
}

void read_roles(byte_view content) {
  const auto decoded = cluster::unpack_roles(content);
  MUSTER_INVARIANT(cluster::unpack_roles(cluster::pack_roles(decoded)) == decoded, "a round trip gives the same value");
}

void read_link_content(byte_view content) {
  static const auto sender =
      std::make_shared<const muster::actor_node>(muster::actor_node{"B", muster::node_incarnation{1}});
  (void)cluster::decode_link_greeting(content);
  (void)cluster::decode_record(content, sender, {"A", muster::node_incarnation{1}},
                               muster::instant{std::chrono::hours{1}});
  (void)cluster::link_notice::decode_late_failure(content);
  (void)muster::links::decode_progress(content);
  muster::byte_reader address{content};
  (void)cluster::read_address(address);
}

void read_frame(byte_view content) {
  const auto decoded = cluster::decode_frame(content);
  if (!decoded) return;
  const bytes encoded = cluster::encode_frame(decoded->header, decoded->payload);
  const auto round_trip = cluster::decode_frame(encoded);
  MUSTER_INVARIANT(round_trip.has_value() && round_trip->header.name == decoded->header.name &&
                       round_trip->header.incarnation == decoded->header.incarnation &&
                       round_trip->payload.size() == decoded->payload.size(),
                   "a round trip gives the same value");
  switch (decoded->header.layer) {
    case cluster::channel::membership: read_membership(decoded->payload); return;
    case cluster::channel::gossip: read_gossip(decoded->payload); return;
    case cluster::channel::actors: read_actor_message(decoded->payload); return;
  }
}

void run(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return;
  const byte_view content{data + 1, size - 1};
  // These two run for every input, whatever its first byte.
  read_roles(content);
  read_link_content(content);
  switch (data[0] % 4) {
    case 0: read_frame(content); break;
    case 1: read_membership(content); break;
    case 2: read_gossip(content); break;
    default: read_actor_message(content); break;
  }
}

const fuzz::target registered{"cluster_message", run};

}  // namespace
}  // namespace fuzz_cluster_message
