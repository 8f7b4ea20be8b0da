// Decides which updates to accept: only those about the current incarnation of a known member.

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "muster/gossip/replicator_state.hpp"

namespace muster::gossip {

bool replicator::state::check_is_known_peer(const origin_id& from, const origin_id& origin, version peer_version) {
  if (is_self(origin.node)) {
    check_own_identity(from, origin, peer_version, /*is_forgotten=*/false);
    return false;
  }
  if (members_.contains(origin)) return true;
  ++counters_.origins_refused;
  return false;
}

// Decides whether this node must rejoin with a new incarnation, after the peer `from` has mentioned one of its
// incarnations. `peer_version` is the version that `from` knows of that incarnation's registrations. `is_forgotten`
// means that `from` has removed that incarnation.
void replicator::state::check_own_identity(const origin_id& from, const origin_id& mentioned, version peer_version,
                                           bool is_forgotten) {
  std::optional<forgotten_reason> reason;
  if (is_forgotten) {
    if (mentioned.incarnation >= self_.incarnation) reason = forgotten_reason::forgotten;
  } else if (mentioned.incarnation > self_.incarnation) {
    reason = forgotten_reason::superseded;
  } else if (mentioned.incarnation == self_.incarnation && peer_version > version_of(self_)) {
    reason = forgotten_reason::impostor;
  }
  if (!reason || mentioned.incarnation <= highest_refused_own_incarnation_) return;
  highest_refused_own_incarnation_ = mentioned.incarnation;
  forgotten_self_ = gossip::forgotten_self{*reason, from, highest_refused_own_incarnation_};
  events_.push_back({event_kind::forgotten_self, self_,
                     fmt::format("member {} rejects this node's incarnation {} (reason: {}); this node rejoins "
                                 "automatically with an incarnation above {}",
                                 from, self_.incarnation, to_string(*reason), highest_refused_own_incarnation_)});
}

void replicator::state::supersede(const origin_id& older, const origin_id& newer, instant now) {
  const origin_record* const record = table_.find(older.node);
  report(event_kind::origin_superseded, older,
         fmt::format("node {} replaced its earlier incarnation {}, whose {} registrations were dropped", newer, older,
                     record == nullptr ? 0 : record->stored.count),
         now);
  drop_origin(older.node);
}

// Stops the periodic `forgotten` messages that tell `origin` to rejoin with a new incarnation. They go to
// `refused_members_`: the incarnations that this node has removed, but that the membership layer still reports as up.
void replicator::state::remove_refused_member(const origin_id& origin) {
  const auto found = refused_members_.find(origin.node);
  if (found != refused_members_.end() && found->second <= origin.incarnation) refused_members_.erase(found);
}

void replicator::state::remind_refused_members(instant now) {
  for (const auto& [node, refused_incarnation] : std::map{refused_members_}) {  // a copy, because the loop erases
    const origin_id origin{node, refused_incarnation};
    if (members_.is_forgotten(origin)) {
      send(origin, forgotten{members_.highest_forgotten(node)});
    } else {  // The refusal has expired, so accept the member.
      refused_members_.erase(node);
      handle_member_up(origin, now);
    }
  }
}

void replicator::state::drop_origin(const node_id& node) {
  if (origin_record* const record = table_.find(node)) {
    table_.retire(node);
    installations_.erase(node);
    if (record->stored.count <= slice_size()) drop_some(*record, slice_size());
  }
  snapshot_sender_.drop(node);
  snapshot_receiver_.drop(node);
  request_deadlines_.erase(node);
  std::erase_if(to_relay_, [&](const pending_relay& pending) { return pending.part.origin.node == node; });
}

version replicator::state::version_of(const origin_id& origin) const {
  const origin_record* const record = table_.find(origin.node);
  return record != nullptr && record->id == origin ? record->current.version : version{0};
}

void replicator::state::report(event_kind kind, const origin_id& origin, std::string text, instant now) {
  constexpr duration quiet_period{std::chrono::minutes{1}};
  constexpr std::size_t prune_threshold = 1024;
  if (reported_at_.size() >= prune_threshold) {
    std::erase_if(reported_at_, [&](const auto& entry) { return entry.second + quiet_period <= now; });
  }
  const auto [last, is_first] = reported_at_.try_emplace(std::pair{kind, origin.node}, now);
  if (!is_first && last->second + quiet_period > now) return;
  last->second = now;
  events_.push_back({kind, origin, std::move(text)});
}

void replicator::state::report_malformed(const origin_id& from, std::string_view text, instant now) {
  ++counters_.messages_dropped;
  report(event_kind::malformed, from,
         fmt::format("member {} sent {}; this node dropped the invalid gossip", from, text), now);
}

}  // namespace muster::gossip
