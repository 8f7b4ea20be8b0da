#include "sim/peers/checker.hpp"

#include <algorithm>
#include <utility>

#include "muster/cluster/identity.hpp"
#include "muster/gossip/message_codec.hpp"

namespace muster::sim::peers {

using cluster::member_event_kind;
using cluster::phase;
using cluster::ready;
using cluster::registration_update;
using cluster::to_node;
using cluster::to_origin;

std::string_view to_string(checker::situation kind) noexcept {
  using situation = checker::situation;
  switch (kind) {
    case situation::up: return "up";
    case situation::unreachable: return "unreachable";
    case situation::reachable: return "reachable";
    case situation::left: return "left";
    case situation::removed: return "removed";
    case situation::came_back: return "came_back";
    case situation::ended_by_others: return "ended_by_others";
    case situation::whole_installed: return "whole_installed";
    case situation::in_chunks: return "in_chunks";
    case situation::gap: return "gap";
    case situation::left_out: return "left_out";
    case situation::message_delivered: return "message_delivered";
    case situation::told_by_listing: return "told_by_listing";
    case situation::actor_ended: return "actor_ended";
    case situation::actor_lost: return "actor_lost";
    case situation::watch_given_up: return "watch_given_up";
  }
  return "?";
}

// --- inputs ---

void checker::on_started(node_index index, const cluster::node_core& core) {
  view& state = views_[index];
  state = view{};
  state.name = core.self().name;
  state.self = core.self();
  state.root_hash = core.registrations().root_hash();
  addresses_[state.self] = core.address();
  watches_.on_started(index, state.self);
  state.listings =
      std::make_unique<listing_checker>(settings_, gossip::node_id{state.name},
                                        [this, index](std::string text) { on_violation(index, std::move(text)); });
}

void checker::on_operation(node_index index, const cluster::node_core& core, const gossip::registration& registration,
                           bool removes) {
  const auto& self = core.registrations().self();
  const auto status = core.registrations().status_of(self.node);
  const std::string problem =
      ledger_.record(self, status ? status->version : gossip::version{0}, registration, removes);
  require(problem.empty(), views_[index], "{}", problem);
}

void checker::on_turn(node_index index, const cluster::node_core& core, const ready& effects) {
  view& state = views_[index];
  state.just_gone.clear();
  state.just_up.clear();
  report_declared_down(index, core, effects);
  check_incarnation(state, core, effects);
  if (effects.new_identity) {  // the node has its first or a new incarnation
    addresses_[state.self] = core.address();
    watches_.on_new_incarnation(index, state.self);
  }
  check_members(state, core, effects);
  check_reachability(state, core, effects);
  check_changes(state, core, effects.registrations);
  check_frames(state, effects);
  check_bounds(state, core);
  record_coverage(state, core, effects);
  messages_.check();
  if (!effects.registrations.empty()) state.listings->expect_remote_sum(state.remote_sum);
}

bool checker::has_successor_at_address(const actor_node& node) const {
  const auto address = addresses_.find(node);
  return address != addresses_.end() && std::ranges::any_of(addresses_, [&](const auto& entry) {
           return entry.second == address->second && entry.first.incarnation > node.incarnation;
         });
}

void checker::on_terminated(node_index index, const cluster::node_core& core, watch_number number) {
  using node_state = watch_checker::node_state;
  const view& state = views_[index];
  const actor_node& node = watches_.watched_node_of(index, number);
  const auto found = state.members.find(node.name);
  const bool is_member = found != state.members.end() && found->second.incarnation == node.incarnation.value();
  const auto at_rejoin = state.members_at_rejoin.find(node.name);
  const bool is_from_before_rejoin =
      at_rejoin != state.members_at_rejoin.end() && at_rejoin->second == node.incarnation.value();
  node_state target_state = is_member ? node_state::member : node_state::unknown;
  if (state.just_up.contains(node)) target_state = node_state::unknown;
  // The watching node can learn from a peer that `node` is gone, without any member event. That happens if it has
  // never met `node`, or has itself rejoined since they met.
  if (state.just_gone.contains(node) || core.phase() == phase::ended ||
      ((!is_member || is_from_before_rejoin) &&
       (watches_.has_later_incarnation(node) || ledger_.gone_since(to_origin(node)) ||
        has_successor_at_address(node)))) {
    target_state = node_state::gone;
  }
  using cause = watch_checker::cause;
  switch (watches_.on_terminated(index, number, target_state)) {
    case cause::stopped: record(situation::actor_ended); return;
    case cause::node_gone: record(situation::actor_lost); return;
    case cause::given_up: record(situation::watch_given_up); return;
    case cause::other: return;
  }
}

std::uint64_t checker::on_tell(const cluster::node_core& from, const actor_node& to) {
  auto& receivers = receivers_[from.self()];
  receivers.push_back(to);
  return receivers.size();
}

void checker::on_tell_by_listing(node_index index, std::uint64_t number, const actor_address& to) {
  const view& state = views_[index];
  const auto found = state.members.find(to.node.name);
  // The listing may be stale: the sending node may already know that the receiver is gone or unreachable.
  if (found == state.members.end() || found->second.incarnation != to.node.incarnation.value()) return;
  if (!found->second.is_reachable) return;
  if (messages_.on_sent(index, state.self, number, to, found->second.since)) record(situation::told_by_listing);
}

void checker::on_ended(node_index index) {
  messages_.on_ended(index);
  watches_.on_ended(index);
  if (views_[index].listings) past_listings_sent_ += views_[index].listings->listings_sent();
  views_[index].listings.reset();
}

void checker::on_violation(node_index index, std::string text) {
  if (violation_.empty()) violation_ = fmt::format("{}: {}", name_of(index), text);
}

std::uint64_t checker::listings_sent() const noexcept {
  std::uint64_t out = past_listings_sent_;
  for (const view& state : views_) out += state.listings ? state.listings->listings_sent() : 0;
  return out;
}

// --- this node's own incarnation ---

void checker::check_incarnation(view& state, const cluster::node_core& core, const ready& effects) {
  require(core.self() == state.self || effects.new_identity == core.self(), state,
          "it changed its incarnation to {} without reporting the change", core.self().incarnation);
  if (core.self() == state.self) return;
  require(core.self().incarnation > state.self.incarnation, state,
          "its new incarnation {} is not higher than the previous one, {}", core.self().incarnation,
          state.self.incarnation);
  record(situation::came_back);
  state.self = core.self();
  // The new incarnation adds the registrations again, in the order of this loop.
  std::uint64_t number = 0;
  const auto& self = core.registrations().self();
  core.registrations().for_each_registration(
      self.node, [&](const gossip::shared_text& key, const gossip::entry& entry) {
        const std::string problem = ledger_.record(self, gossip::version{++number}, {key, entry}, /*removes=*/false);
        require(problem.empty(), state, "{}", problem);
      });
}

// --- members ---

bool checker::is_past_horizon(const std::string& name, std::uint64_t incarnation) const {
  const auto departed_at = ledger_.gone_since(gossip::make_origin(name, incarnation));
  return departed_at && clock_.now() - *departed_at >= settings_.node_options.membership.removed_horizon / 2;
}

void checker::apply_event(view& state, const cluster::member_event& event) {
  const std::uint64_t incarnation = event.node.incarnation.value();
  const auto found = state.members.find(event.node.name);
  const bool is_member = found != state.members.end() && found->second.incarnation == incarnation;
  const auto address = addresses_.find(event.node);
  require(address != addresses_.end() && address->second == event.address, state,
          "{}#{} is reported at {}, which was never its address", event.node.name, incarnation, event.address);
  switch (event.kind) {
    case member_event_kind::up: {
      require(found == state.members.end(), state, "{}#{} is up although incarnation {} has not departed",
              event.node.name, incarnation, found == state.members.end() ? 0 : found->second.incarnation);
      const auto departed = state.gone.find(event.node.name);
      require(departed == state.gone.end() || !departed->second.contains(incarnation) ||
                  is_past_horizon(event.node.name, incarnation),
              state, "{}#{} is up again after it was gone", event.node.name, incarnation);
      require(event.node.name != state.self.name, state, "it lists itself as a peer");
      state.members[event.node.name] = {incarnation, /*is_reachable=*/true, clock_.now()};
      state.just_up.insert(event.node);
      record(situation::up);
      return;
    }
    case member_event_kind::unreachable:
    case member_event_kind::reachable: {
      const bool is_reachable = event.kind == member_event_kind::reachable;
      require(is_member && found->second.is_reachable != is_reachable, state,
              "{}#{} is reported {} twice, or is not a member", event.node.name, incarnation, to_string(event.kind));
      if (is_member) found->second = {incarnation, is_reachable, clock_.now()};
      record(is_reachable ? situation::reachable : situation::unreachable);
      return;
    }
    case member_event_kind::left:
    case member_event_kind::removed: {
      require(is_member, state, "{}#{} is reported as {} but is not a member", event.node.name, incarnation,
              to_string(event.kind));
      if (is_member) state.members.erase(found);
      state.just_gone.insert(event.node);
      if (const auto at_rejoin = state.members_at_rejoin.find(event.node.name);
          at_rejoin != state.members_at_rejoin.end() && at_rejoin->second == incarnation) {
        state.members_at_rejoin.erase(at_rejoin);
      } else {
        state.gone[event.node.name].insert(incarnation);
      }
      ledger_.record_gone(gossip::make_origin(event.node.name, incarnation), clock_.now());
      record(event.kind == member_event_kind::left ? situation::left : situation::removed);
      return;
    }
  }
}

void checker::check_members(view& state, const cluster::node_core& core, const ready& effects) {
  for (const auto& event : effects.events) apply_event(state, event);
  if (effects.new_identity) {
    // This turn's member events happened before the rejoin, so `state.members` now holds the members at the rejoin.
    state.gone.clear();
    state.members_at_rejoin.clear();
    for (const auto& [name, member] : state.members) state.members_at_rejoin[name] = member.incarnation;
  }
  require(effects.events.empty() || effects.members_changed, state,
          "it reports member events without setting members_changed");
  if (!effects.members_changed) return;
  const auto members = core.members();
  const auto& list = *members;
  require(list.self == core.self() && list.members.size() == state.members.size() + 1, state,
          "its list has {} members but its events imply {}", list.members.size(), state.members.size() + 1);
  const std::string* previous_name = nullptr;
  for (const auto& member : list.members) {
    require(previous_name == nullptr || *previous_name < member.node.name, state,
            "its list of members is not sorted by name");
    previous_name = &member.node.name;
    const auto address = addresses_.find(member.node);
    require(address != addresses_.end() && address->second == member.address, state,
            "its list has {}#{} at {}, which was never its address", member.node.name, member.node.incarnation,
            member.address);
    if (member.node == core.self()) continue;
    const auto found = state.members.find(member.node.name);
    require(found != state.members.end() && found->second.incarnation == member.node.incarnation.value() &&
                found->second.is_reachable == member.is_reachable,
            state, "its list shows {}#{} as {}reachable, but its events say the opposite", member.node.name,
            member.node.incarnation, member.is_reachable ? "" : "un");
  }
  require(list.phase == core.phase(), state, "its member list has a stale phase");
  if (list.phase == phase::ended && state.phase != phase::ended && !list.why_ended.empty()) {
    record(situation::ended_by_others);
  }
  state.phase = list.phase;
  require(state.phase != phase::ended || state.members.empty(), state, "it has ended but still has members");
}

void checker::report_declared_down(node_index index, const cluster::node_core& core, const ready& effects) {
  const view& state = views_[index];
  // A node that rejoins under a new incarnation counts as having declared itself down.
  if (core.self() != state.self) messages_.on_declared_down(index, index);
  if (core.phase() == phase::ended) {
    if (state.phase == phase::ended) return;
    return core.members()->why_ended.empty() ? messages_.on_left(index) : messages_.on_declared_down(index, index);
  }
  for (const auto& event : effects.events) {
    if (event.kind != member_event_kind::unreachable && event.kind != member_event_kind::removed) continue;
    if (const auto subject = index_of_name(event.node.name)) messages_.on_declared_down(index, *subject);
  }
}

void checker::check_reachability(view& state, const cluster::node_core& core, const ready& effects) {
  using reach = registration_update::reach;
  const registration_update& update = effects.registrations;
  std::map<std::string, reach> last_reach;
  for (const auto& node_entry : update.nodes) {
    last_reach[fmt::format("{}#{}", node_entry.node.name, node_entry.node.incarnation)] = node_entry.state;
  }
  // A member may depart and return in one turn, as during a rejoin. It is then reachable, even if `update` says gone.
  std::set<std::string> came_up;
  for (const auto& event : effects.events) {
    const std::string name = fmt::format("{}#{}", event.node.name, event.node.incarnation);
    if (event.kind == member_event_kind::up) came_up.insert(name);
    if (event.kind == member_event_kind::left || event.kind == member_event_kind::removed) came_up.erase(name);
  }
  for (const auto& node_entry : update.nodes) {
    const auto found = state.members.find(node_entry.node.name);
    const bool is_member =
        found != state.members.end() && found->second.incarnation == node_entry.node.incarnation.value();
    const std::string name = fmt::format("{}#{}", node_entry.node.name, node_entry.node.incarnation);
    const reach latest =
        last_reach.at(name) == reach::gone && came_up.contains(name) ? reach::reachable : last_reach.at(name);
    require(is_member == (latest != reach::gone) &&
                (!is_member || core.reported_unreachable().contains(node_entry.node) == (latest != reach::reachable)),
            state, "its news and its events disagree about {}#{}", node_entry.node.name, node_entry.node.incarnation);
  }
  for (const auto& [name, member] : state.members) {
    const bool is_reported_unreachable =
        core.reported_unreachable().contains({name, node_incarnation{member.incarnation}});
    // Listings normally show a member as unreachable exactly if it is. `keep_majority` adds two exceptions:
    // - If this node has stopped serving, its listings show all other members as unreachable.
    // - Otherwise they show an unreachable member as reachable until that member has certainly stopped serving.
    require(is_reported_unreachable
                ? !core.serves() || !member.is_reachable
                : core.serves() && (member.is_reachable || settings_.node_options.membership.keep_majority),
            state, "member {} is {} in its listings, although that member is {}reachable", name,
            is_reported_unreachable ? "hidden" : "shown", member.is_reachable ? "" : "un");
  }
}

// --- registrations ---

void checker::apply_change(view& state, const gossip::change& change) {
  const gossip::registration registration{change.key, change.entry};
  origin_view& origin = state.origins[change.origin];
  const bool is_visible = origin.visible.contains(registration);
  require(is_visible == change.vanished, state, "{} of {} under '{}' {}", change.entry.path, change.origin, change.key,
          change.vanished ? "vanishes but was not visible" : "appears but was already visible");
  if (is_visible != change.vanished) return;
  const bool is_own = change.origin.node.view() == state.name;
  const std::uint64_t hash = hash_of_registration(registration);
  const std::uint64_t row_hash = is_own ? 0 : hash_of_row(change.key.view(), {change.origin, change.entry});
  if (change.vanished) {
    origin.visible.erase(registration);
    origin.sum -= hash;
    state.remote_sum -= row_hash;
    origin.vanished[registration] = origin.version;
    return;
  }
  origin.visible.insert(registration);
  origin.sum += hash;
  state.remote_sum += row_hash;
  require(ledger_.ever_registered(change.origin, registration), state,
          "{} under '{}' is visible, but {} never registered it", change.entry.path, change.key, change.origin);
  const auto departed = state.gone.find(std::string{change.origin.node.view()});
  require(departed == state.gone.end() || change.origin.incarnation.value() > *departed->second.rbegin() ||
              is_past_horizon(departed->first, *departed->second.rbegin()),
          state, "{} of {} under '{}' is visible again after that incarnation was gone", change.entry.path,
          change.origin, change.key);
}

void checker::check_changes(view& state, const cluster::node_core& core, const registration_update& update) {
  for (const auto& change : update.changes) apply_change(state, change);
  const auto& registrations = core.registrations();
  // An unchanged root hash means that this node has the same version of each origin's registrations as before.
  const bool is_root_unchanged = registrations.root_hash() == state.root_hash;
  state.root_hash = registrations.root_hash();
  if (is_root_unchanged && update.changes.empty() && update.nodes.empty()) return;
  check_origins(state, core);
  check_reappearances(state, update);
}

void checker::check_origins(view& state, const cluster::node_core& core) {
  std::size_t actual_count = 0;
  core.registrations().for_each_origin([&](const gossip::origin_status& status) {
    check_origin(state, core, status);
    actual_count += status.registrations;
  });
  std::size_t implied_count = 0;
  for (auto item = state.origins.begin(); item != state.origins.end();) {
    const auto status = core.registrations().status_of(item->first.node);
    implied_count += item->second.visible.size();
    if (status && status->origin == item->first) {
      ++item;
      continue;
    }
    require(item->second.visible.empty(), state, "{} registrations of {} are visible, but that origin is unknown",
            item->second.visible.size(), item->first);
    item = state.origins.erase(item);
  }
  require(actual_count == implied_count, state, "{} registrations are visible but its news implies {}", actual_count,
          implied_count);
}

void checker::check_origin(view& state, const cluster::node_core& core, const gossip::origin_status& status) {
  origin_view& origin = state.origins[status.origin];
  require(status.origin == core.registrations().self() || core.is_member(to_node(status.origin)), state,
          "it has registrations of {}, which is not a member", status.origin);
  require(status.version >= origin.version, state, "{} goes back from version {} to {}", status.origin, origin.version,
          status.version);
  const auto latest = ledger_.latest(status.origin);
  require(status.version <= latest, state, "it has version {} of {}, whose latest version is {}", status.version,
          status.origin, latest);
  if (!violation_.empty()) return;
  const ledger::summary truth = ledger_.at(status.origin, status.version);
  require(status.registrations == origin.visible.size(), state, "{} has {} registrations but the news implies {}",
          status.origin, status.registrations, origin.visible.size());
  if (status.complete) {
    require(truth.count == origin.visible.size() && truth.sum == origin.sum, state,
            "the visible state of {} at version {} ({} registrations) differs from the true one ({})", status.origin,
            status.version, origin.visible.size(), truth.count);
  } else {
    require(settings_.has_tight_bounds(), state, "{} is incomplete although the bounds are generous", status.origin);
    require(origin.visible.size() <= truth.count, state, "{} has fewer registrations than are visible", status.origin);
    record(situation::left_out);
  }
  origin.version = status.version;
}

void checker::check_reappearances(view& state, const registration_update& update) {
  if (settings_.has_tight_bounds()) return;  // A size limit may have hidden a registration for a while.
  for (const auto& change : update.changes) {
    const gossip::registration registration{change.key, change.entry};
    const auto origin = state.origins.find(change.origin);
    if (origin == state.origins.end()) continue;
    auto& [version, sum, visible, vanished] = origin->second;
    const auto vanished_at = vanished.find(registration);
    if (vanished_at == vanished.end()) continue;
    if (!visible.contains(registration)) {
      vanished_at->second = version;  // The registration vanished in this turn.
      continue;
    }
    require(ledger_.added_between(change.origin, registration, vanished_at->second, version), state,
            "{} of {} under '{}' has vanished at version {} and is back at {} without having been registered again",
            change.entry.path, change.origin, change.key, vanished_at->second, version);
    vanished.erase(vanished_at);
  }
}

// --- frames, messages, bounds ---

void checker::check_frames(view& state, const ready& effects) {
  const auto& membership = settings_.node_options.membership;
  const auto& gossip = settings_.node_options.gossip;
  for (const auto& frame : effects.frames) {
    std::size_t bytes_max = settings_.node_options.frame_bytes_max;
    if (frame.channel == cluster::channel::membership) bytes_max = membership.message_bytes_max;
    if (frame.channel == cluster::channel::gossip) {
      bytes_max = std::max(membership.chunk_bytes_max, gossip.message_bytes_max);
    }
    require(frame.content->size() <= bytes_max + cluster::frame_overhead_bytes_max, state,
            "it sends {} bytes on the {} channel, but the limit is {}", frame.content->size(), to_string(frame.channel),
            bytes_max);
  }
}

void checker::on_delivered(node_index index, const actor_node& from, byte_view content) {
  view& state = views_[index];
  std::uint64_t number = 0;
  for (const std::uint8_t octet : content) number = number << 8U | octet;
  auto& last_number = state.delivered[from];
  require(number > last_number, state, "message {} of {}#{} is delivered after message {}", number, from.name,
          from.incarnation, last_number);
  last_number = number;
  messages_.on_delivered(from, number);
  const auto& receivers = receivers_[from];
  const bool was_sent = number >= 1 && number <= receivers.size();
  require(was_sent, state, "a message of {}#{} is delivered but was never sent", from.name, from.incarnation);
  if (!was_sent) return;
  const actor_node& intended = receivers[number - 1];
  require(intended == state.self, state, "message {} of {}#{} is for {}#{}, but is delivered to {}#{}", number,
          from.name, from.incarnation, intended.name, intended.incarnation, state.self.name, state.self.incarnation);
  record(situation::message_delivered);
}

void checker::check_bounds(view& state, const cluster::node_core& core) {
  const auto status = core.membership_status();
  const auto& membership = settings_.node_options.membership;
  require(status.up + status.unreachable <= membership.members_max, state, "it has {} members",
          status.up + status.unreachable);
  require(status.remembered <= membership.removed_max, state, "it remembers {} departed members", status.remembered);
  const auto& registrations = core.registrations();
  const auto& gossip = settings_.node_options.gossip;
  require(registrations.registration_count() <= gossip.registrations_max, state,
          "it has {} registrations, but the bound is {}", registrations.registration_count(), gossip.registrations_max);
  require(registrations.key_count() <= gossip.keys_max, state, "it has {} keys, but the bound is {}",
          registrations.key_count(), gossip.keys_max);
}

void checker::record_coverage(view& state, const cluster::node_core& core, const ready& effects) {
  const auto counters = core.registrations().counters();
  if (counters.full_copies_installed > state.counters.full_copies_installed) record(situation::whole_installed);
  if (counters.gaps_seen > state.counters.gaps_seen) record(situation::gap);
  state.counters = counters;
  constexpr std::uint8_t kind_chunk = 6;  // docs/internals/protocols/gossip.md
  for (const auto& outgoing : effects.frames) {
    if (outgoing.channel != cluster::channel::gossip) continue;
    const auto frame = cluster::decode_frame(*outgoing.content);
    if (frame && frame->header.layer == cluster::channel::gossip && frame->payload.size() > 1 &&
        frame->payload[1] == kind_chunk) {
      record(situation::in_chunks);
    }
  }
}

}  // namespace muster::sim::peers
