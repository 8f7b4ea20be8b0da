#include <array>
#include <string_view>

#include <fmt/format.h>

#include "muster/cluster/wire/actor_messages.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "sim/peers/node.hpp"

namespace muster::sim::peers {

namespace {

// The names of the message kinds, indexed by the second byte of a payload (see docs/internals/protocols/).
constexpr std::array<std::string_view, 11> membership_kinds{
    "?", "ping", "ack", "ping_request", "nack", "gossip", "hello", "refused", "digest", "records", "removed_notice"};
constexpr std::array<std::string_view, 9> gossip_kinds{"update", "root",  "buckets",     "digest",   "greeting",
                                                       "want",   "chunk", "want_chunks", "forgotten"};

template <std::size_t N>
std::string_view kind_name(const std::array<std::string_view, N>& names, byte_view payload) {
  return payload.size() > 1 && payload[1] < N ? names[payload[1]] : "?";
}

}  // namespace

std::string describe_frame(const bytes& frame) {
  const auto decoded = cluster::decode_frame(frame);
  if (!decoded) return fmt::format("{} bytes that are not a valid frame", frame.size());
  std::string_view text = "?";
  if (decoded->header.layer == cluster::channel::actors) {
    text = cluster::decode_actor_envelope(decoded->payload) ? "greeting" : "packet";
  }
  if (decoded->header.layer == cluster::channel::membership) text = kind_name(membership_kinds, decoded->payload);
  if (decoded->header.layer == cluster::channel::gossip) text = kind_name(gossip_kinds, decoded->payload);
  // For example "membership ping of n1#3, 40 B", where n1#3 is the sender's name and incarnation.
  return fmt::format("{} {} of {}#{}, {} B", to_string(decoded->header.layer), text, decoded->header.name,
                     decoded->header.incarnation, frame.size());
}

}  // namespace muster::sim::peers
