// Keeps a node with a derived name (its certificate's name plus a random suffix) from joining while any member runs a
// release before 0.6.0. Such a member would drop all of that node's frames. See "Names" in
// docs/internals/protocols/cluster.md.

#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/membership/message_codec.hpp"

namespace muster::cluster {
namespace {

/// The protocol versions that `probe_release` offers. No release supports them: an old release answers with a
/// rejection, and a current one ignores the probe.
constexpr membership::version_range probed_versions{.min = 255, .max = 255};

/// Decodes the payload if it is a membership handshake, which always has the version byte 0.
std::optional<membership::message> handshake_in(byte_view payload) {
  if (payload.empty() || payload.front() != 0) return std::nullopt;
  auto decoded = membership::decode(payload);
  return decoded ? std::optional{*std::move(decoded)} : std::nullopt;
}

}  // namespace

void node_core::probe_release(const std::string& seed) {
  // Send the probe under the name without its suffix, because an old seed accepts a frame only if the sender's name
  // equals the name in its certificate.
  const std::string_view name = stem_of(self_.name);
  const std::uint64_t incarnation = self_.incarnation.value();
  const membership::hello question{.purpose = membership::hello_purpose::join,
                                   .sender = {options_.cluster, probed_versions, address_, /*meta=*/{}}};
  const bytes payload =
      membership::encode({{name, membership::incarnation{incarnation}, /*to=*/{}}, question, /*news=*/{}});
  send(seed, channel::gossip,
       std::make_shared<const bytes>(encode_frame({channel::membership, cluster_key_, name, incarnation}, payload)));
}

bool node_core::screen_handshake(byte_view payload, instant now) {
  const auto message = handshake_in(payload);
  if (!message) return true;
  const membership::incarnation own_incarnation{self_.incarnation.value()};
  if (const auto* const refusal = std::get_if<membership::refused>(&message->body);
      refusal != nullptr && refusal->reason == membership::refusal::no_common_version && is_derived_name(self_.name) &&
      message->from.to == own_incarnation) {
    // On a first join, give up permanently: `has_lost_name_` prevents a rejoin. A process that has already been a
    // member keeps trying, because no operator is watching a rejoin.
    has_lost_name_ = options_.membership.has_just_started && counters_.rejoins == 0;
    handle_abort(fmt::format("the member at {} runs a release before 0.6.0, which refuses the derived name '{}' (the "
                             "certificate's name plus a suffix); upgrade that member, or set cluster.node-name to '{}'",
                             refusal->sender.address, self_.name, stem_of(self_.name)),
                 now);
    return false;
  }

  const auto* const hello = std::get_if<membership::hello>(&message->body);
  if (hello == nullptr) return true;
  if (hello->sender.versions == probed_versions) return false;
  if (!is_derived_name(message->from.name) || hello->purpose != membership::hello_purpose::join ||
      hello->sender.cluster != options_.cluster) {
    return true;
  }
  const known_node* old_member = nullptr;
  bool knows_all = true;
  peers_.for_each([&](const known_node& peer) {
    if (is_derived_name(peer.node.name)) return;
    const peer_release release = actors_.release_of(peer.node);
    if (release == peer_release::old) old_member = &peer;
    if (release != peer_release::unknown || !is_reachable(peer.node) || broken_links_.contains(peer.node)) return;
    knows_all = false;
    // Offer a link to learn the peer's release, so that it is known when the joining node retries.
    actors_.offer_link(peer.node, now);
  });
  if (old_member == nullptr) return knows_all;
  const membership::refused refusal{
      hello->sequence,
      membership::refusal::no_common_version,
      {options_.cluster, membership::supported_versions, old_member->address(), /*meta=*/{}}};
  const bytes answer =
      membership::encode({{self_.name, own_incarnation, message->from.incarnation}, refusal, /*news=*/{}});
  send(std::string{hello->sender.address}, channel::gossip, make_frame(channel::membership, answer));
  return false;
}

}  // namespace muster::cluster
