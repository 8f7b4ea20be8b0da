// Collects the effects of membership, gossip and remote actors, and passes events between them.

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/ranges.h>

#include "muster/actor/kernel/rejection.hpp"
#include "muster/cluster/core/node_core.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/gossip/message_codec.hpp"

namespace muster::cluster {
namespace {

/// Returns the log event for a change of a member. Every change except a graceful leave is a warning, which the default
/// log shows. So an operator who sees that a member is unreachable also sees whether it returns or is removed.
event log_entry_of(const member_event& change, const std::string& own_name) {
  event line{severity::info, "member_left"};
  if (change.kind == member_event_kind::unreachable) line = event{severity::warning, "member_unreachable"};
  if (change.kind == member_event_kind::reachable) line = event{severity::warning, "member_returned"};
  if (change.kind == member_event_kind::removed) line = event{severity::warning, "member_removed"};
  line.with("node", own_name).with("member", change.node.name).with("address", change.address);
  if (change.kind == member_event_kind::unreachable) {
    line.with("message", "the member does not answer; check whether it has exited or stalled, and check the network");
  } else if (change.kind == member_event_kind::reachable) {
    line.with("message", "the member answers again; no action is needed");
  } else if (change.kind == member_event_kind::removed) {
    line.with("message", "the member and its registrations were removed; check whether it has exited or restarted");
  }
  return line;
}

/// The `message` of a gossip event that is logged as a warning. Empty for the other events.
std::string_view warning_of(gossip::event_kind kind) {
  using gossip::event_kind;
  switch (kind) {
    case event_kind::forgotten_self:
      return "a peer no longer accepts this node as a member, so this node rejoins automatically unless it is "
             "leaving; if this repeats, check the network";
    case event_kind::forgotten_came_back:
      return "a member that was removed from the cluster has reappeared, and must rejoin as a new member; if this "
             "repeats, check the network";
    case event_kind::over_bound:
      return "a member's registrations exceed a limit, so some of its actors are missing from this node's listings; "
             "register fewer actors, or give all nodes the same gossip::options";
    case event_kind::diverged:
      return "this node's copy of a member's registrations is inconsistent, so the node is fetching them again; if "
             "this repeats, report a bug";
    case event_kind::malformed:
      return "an invalid gossip message from a member was dropped; if this repeats, report a bug";
    case event_kind::transfer_failed:
      return "fetching a member's registrations has stalled, and is retried; if this repeats, check the network";
    case event_kind::origin_superseded:
    case event_kind::origin_forgotten:
    case event_kind::within_bounds_again: break;
  }
  return {};
}

}  // namespace

ready node_core::poll_ready(instant now) {
  if (drain_) ask_peers_to_confirm_withdrawals(now);
  // Poll membership first, because gossip and actors send only to members.
  do {
    poll_membership(now);
    poll_initial_sync(now);
  } while (poll_gossip(now));  // true if this node had to rejoin
  poll_actors(now);
  // Gossip applies large changes in slices. Pause between two slices, so that queued inputs are handled too.
  if (gossip_->has_slices()) next_slice_at_ = std::min(next_slice_at_, now + std::chrono::milliseconds{1});
  introduced_.clear();
  if (drain_ && !is_drain_over_reported_ && drain_->is_over(now) && now >= initial_sync_.calls_seeds_until()) {
    report_drain_over();
  }
  out_.members_changed = std::exchange(members_changed_, false);
  return std::exchange(out_, {});
}

// --- output ---

void node_core::ask_peers_to_confirm_withdrawals(instant now) {
  if (drain_->has_requested_confirmations() || drain_->is_over(now) || gossip_->own_registration_count() > 0) return;
  // No registration is left. Send the peers a gossip greeting. It follows the withdrawals on the same connection, so a
  // peer's answer shows that the withdrawals have arrived.
  std::set<actor_node> asked_peers;
  const bool pushes_to_all = peers_.size() <= options_.gossip.push_peers_max;
  peers_.for_each([&](const known_node& peer) {
    const bool is_worth_asking = pushes_to_all || actors_.has_session(peer.node);
    if (!is_worth_asking || !peers_.is_reachable(peer.node.name)) return;
    gossip_->greet(peer.origin);
    asked_peers.insert(peer.node);
  });
  drain_->await_confirmations(std::move(asked_peers));
}

void node_core::report_drain_over() {
  is_drain_over_reported_ = true;
  out_.is_drain_over = true;
  if (drain_->awaits_confirmation()) return warn_of_lost_messages();
  if (drain_->has_late_message()) late_senders_.emplace();
}

void node_core::warn_of_lost_messages() {
  out_.log.push_back(
      event{severity::warning, "drain_timed_out"}
          .with("node", self_.name)
          .with("awaited", fmt::to_string(fmt::join(drain_->awaited_names(), ", ")))
          .with("what", "messages for this node may be lost; to wait longer, raise cluster.drain-timeout")
          .with("message",
                "this node is leaving before its peers have finished sending, so messages may be lost; look for a "
                "stalled member, or raise cluster.drain-timeout"));
}

shared_frame node_core::make_frame(channel layer, byte_view payload) const {
  return std::make_shared<const bytes>(encode_frame(
      {.layer = layer, .cluster = cluster_key_, .name = self_.name, .incarnation = self_.incarnation.value()},
      payload));
}

void node_core::send(const std::string& to_address, channel channel, const shared_frame& frame) {
  ++counters_.frames_sent;
  counters_.bytes_sent += frame->size();
  if (channel == channel::gossip) counters_.gossip_bytes_sent += frame->size();
  out_.frames.push_back({to_address, channel, frame});
}

void node_core::send_to_member(const known_node& to, channel channel, const shared_frame& frame) {
  if (introduced_.emplace(&to, channel).second) {
    if (const bytes introduction = participant_->introduction_to(*to.member); !introduction.empty()) {
      send(to.address(), channel, make_frame(channel::membership, introduction));
    }
  }
  send(to.address(), channel, frame);
}

void node_core::poll_membership(instant now) {
  while (true) {
    membership::ready effects = participant_->poll_ready(now);
    if (effects.empty()) return;
    for (const auto& message : effects.messages) {
      // Member tables use the gossip channel, so that they do not delay the pings that detect failures.
      const channel channel = message.kind == membership::traffic::bulk ? channel::gossip : channel::membership;
      send(message.destination(), channel, make_frame(channel::membership, message.content));
    }
    for (const auto& event : effects.events) {
      handle_member_event(event, now);
    }
    for (const auto& change : effects.links) {
      set_link(change);
    }
    if (effects.serves) set_serves(*effects.serves);
    for (const auto& member : effects.silenced) {
      if (const actor_node node = to_node(*member); is_member(node)) mark_silenced(node);
    }
    for (const auto& refusal : effects.refusals) {
      log_offence("refused_to_let_join", refusal.address, refusal.message);
    }
    for (const auto& [seed, wait_end] : effects.answered_seeds) initial_sync_.handle_answer(seed->address, wait_end);
    if (effects.joined) initial_sync_.handle_joined(now);
    if (effects.joined && phase_ == phase::joining) {
      set_phase(phase::joined);
      out_.log.push_back(event{severity::info, "cluster_joined"}
                             .with("node", self_.name)
                             .with("cluster", options_.cluster)
                             .with("members", peers_.size() + 1));
    }
    if (effects.left) {
      end(end_reason_, now);  // the reason is empty, unless `handle_abort` has begun this leave
    } else if (effects.must_leave) {
      end(*std::move(effects.must_leave), now);
    } else if (effects.replaced) {
      may_rejoin_ = false;
      end(*std::move(effects.replaced), now);
    } else if (effects.rejoin) {
      rejoin(effects.rejoin->above.value(), std::move(effects.rejoin->seeds), effects.rejoin->invited_by,
             effects.rejoin->reason, now);
    }
  }
}

void node_core::poll_initial_sync(instant now) {
  if (phase_ == phase::ended || !initial_sync_.advance(*gossip_, now)) return;
  members_changed_ = true;
  out_.registrations.view = view();
  if (const auto names = initial_sync_.awaited_names(); !names.empty()) {
    out_.log.push_back(event{severity::warning, "gather_timed_out"}
                           .with("node", self_.name)
                           .with("awaited", fmt::to_string(fmt::join(names, ", ")))
                           .with("what", "listings may lack their actors until they answer")
                           .with("message",
                                 "some members did not send their registrations in time, so listings may lack their "
                                 "actors; check those members and the network"));
  }
}

bool node_core::poll_gossip(instant now) {
  gossip::ready effects = gossip_->poll_ready();
  std::ranges::move(effects.changes, std::back_inserter(out_.registrations.changes));
  report_departures();
  if (phase_ != phase::ended) {
    for (const auto& effect : effects.messages) {
      const shared_frame frame = make_frame(channel::gossip, gossip::encode(effect.message));
      for (const auto& to : effect.to) {
        if (const known_node* const peer = peers_.find(to.node.view())) send_to_member(*peer, channel::gossip, frame);
      }
    }
  }
  for (const auto& item : effects.events) {
    const std::string_view warning = warning_of(item.kind);
    const bool is_warning = !warning.empty();
    out_.log.push_back(event{is_warning ? severity::warning : severity::info, gossip::to_string(item.kind)}
                           .with("node", self_.name)
                           .with("about", item.origin)
                           .with("what", item.message));
    if (is_warning) out_.log.back().with("message", warning);
  }
  if (!effects.forgotten_self || phase_ == phase::ended || phase_ == phase::leaving) return false;
  const gossip::forgotten_self& refusal = *effects.forgotten_self;
  std::vector<std::string> seeds;
  constexpr std::size_t seeds_max = 8;
  peers_.for_each([&](const known_node& peer) {
    if (seeds.size() < seeds_max && peers_.is_reachable(peer.node.name)) seeds.push_back(peer.address());
  });
  const known_node* const reporter = peers_.find(refusal.reporter.node.view());
  const std::string invited_by = reporter == nullptr ? std::string{} : reporter->address();
  rejoin(refusal.above.value(), std::move(seeds), invited_by,
         fmt::format("the member '{}' rejects this node's current incarnation (reason: {})", refusal.reporter.node,
                     gossip::to_string(refusal.reason)),
         now);
  return true;
}

void node_core::poll_actors(instant now) {
  remote_actors::effects effects = actors_.take_effects();
  for (const auto& payload : effects.payloads) {
    if (const known_node* const to = peers_.find(payload.to)) {
      send_to_member(*to, channel::actors, make_frame(channel::actors, payload.payload));
    }
  }
  std::ranges::move(effects.link_decisions, std::back_inserter(out_.link_decisions));
  std::ranges::move(effects.link_controls, std::back_inserter(out_.link_controls));
  std::ranges::move(effects.watches, std::back_inserter(out_.watches));
  std::ranges::move(effects.terminated, std::back_inserter(out_.terminated));
  for (const auto& [node, setting] : effects.differing_settings) {
    out_.log.push_back(event{severity::warning, "settings_differ"}
                           .with("node", self_.name)
                           .with("peer", node.name)
                           .with("setting", setting.name)
                           .with("here", setting.here)
                           .with("there", setting.there)
                           .with("what", "until all members agree, a singleton or an entity may run twice")
                           .with("message",
                                 "a setting differs between this node and a peer, so a singleton or an entity may run "
                                 "twice; use the same value on all members"));
  }
  for (const auto& node : effects.at_watch_limit) {
    log_offence("too_many_watches", node.name,
                fmt::format("the limit of {} watches between the peer and this node is reached (watches_per_node_max); "
                            "further watches immediately report their actors as terminated",
                            options_.watches_per_node_max));
  }
  for (const actor_node& member : effects.refused) report_old_member(member, now);
}

void node_core::report_old_member(const actor_node& member, instant now) {
  std::string reason = actor_kernel::old_member_refusal(member).message;
  out_.log.push_back(event{severity::error, "member_too_old"}
                         .with("node", self_.name)
                         .with("member", member.name)
                         .with("message", reason));
  // A node that has already been a member keeps running, because no operator is watching its rejoin.
  if (phase_ == phase::ended || counters_.rejoins != 0 || now >= join_answers_until_) return;
  may_rejoin_ = false;
  handle_abort(std::move(reason), now);
}

// --- members ---

void node_core::handle_member_event(const membership::event& event, instant now) {
  const actor_node node = to_node(*event.member);
  if (node.name == self_.name) {
    // Ignore events about an earlier incarnation of this node. The current incarnation has taken over its
    // registrations.
    return;
  }
  if (event.kind == membership::event_kind::up) {
    handle_member_up(event.member, now);
    return;
  }
  const known_node* const peer = peers_.find(node);
  if (peer == nullptr) return;
  switch (event.kind) {
    case membership::event_kind::up: return;
    case membership::event_kind::reachable: set_reachable(*peer, /*is_reachable=*/true, now); return;
    case membership::event_kind::unreachable: set_reachable(*peer, /*is_reachable=*/false, now); return;
    case membership::event_kind::left:
    case membership::event_kind::removed: remove_peer(node.name, event.kind, now); return;
  }
}

void node_core::handle_member_up(const membership::member_ptr& member, instant now) {
  const known_node* peer = peers_.find(member->name);
  if (peer != nullptr && peer->node.incarnation.value() > member->incarnation.value()) {
    return;  // ignore the event: this node knows a later incarnation of the member from before its own rejoin
  }
  if (peer != nullptr && peer->node.incarnation.value() != member->incarnation.value()) {
    remove_peer(member->name, member_event_kind::removed, now);
    peer = nullptr;
  }
  if (peer != nullptr) {
    peers_.clear_stale(member->name);
    set_reachable(*peer, /*is_reachable=*/true, now);
  } else {
    peers_.add(options_.known_nodes == nullptr ? make_known_node(member) : options_.known_nodes->share(member));
    peer = peers_.find(member->name);
    members_changed_ = true;
    out_.events.push_back({member_event_kind::up, peer->node, member->address});
  }
  departing_.erase(peer->node);
  report_reachability(peer->node);
  initial_sync_.handle_reachable(peer->origin);
  gossip_->handle_member_up(peer->origin, now);
  actors_.handle_node_up(peer->node, now);
  if (links_eagerly()) actors_.offer_link(peer->node, now);
  // The initial sync does not wait for the answer, so the join counts as incomplete for a little longer.
  if (options_.membership.has_just_started && !initial_sync_.is_done()) {
    join_answers_until_ = now + options_.gather_timeout;
  }
  for (const early_frames::entry& entry : early_frames_.take(peer->node)) {
    const frame_view frame{.header = {.layer = entry.layer,
                                      .cluster = cluster_key_,
                                      .name = entry.from.name,
                                      .incarnation = entry.from.incarnation.value()},
                           .payload = entry.payload};
    entry.layer == channel::gossip ? handle_gossip(frame, now) : handle_actors(frame, now);
  }
}

void node_core::set_reachable(const known_node& peer, bool is_reachable, instant now) {
  if (peers_.is_reachable(peer.node.name) == is_reachable) return;
  peers_.set_reachable(peer.node.name, is_reachable);
  members_changed_ = true;
  if (is_reachable) {
    silenced_.erase(peer.node);
    report_reachability(peer.node);
  }
  out_.events.push_back(
      {is_reachable ? member_event_kind::reachable : member_event_kind::unreachable, peer.node, peer.address()});
  out_.log.push_back(log_entry_of(out_.events.back(), self_.name));
  if (is_reachable) {
    initial_sync_.handle_reachable(peer.origin);
    gossip_->handle_member_up(peer.origin, now);
    actors_.handle_node_up(peer.node, now);
  } else {
    initial_sync_.handle_lost(peer.origin);
    gossip_->handle_member_unreachable(peer.origin);
    actors_.handle_node_unreachable(peer.node);
    if (drain_) drain_->stop_waiting_for(peer.node);
  }
}

void node_core::set_link(const membership::link_change& change) {
  const actor_node node = to_node(*change.member);
  if (!is_member(node) || change.is_broken == broken_links_.contains(node)) return;
  members_changed_ = true;
  if (change.is_broken) {
    broken_links_.insert(node);
    out_.broken_links.push_back({node, change.member->address});
  } else {
    broken_links_.erase(node);
  }
  out_.log.push_back(
      event{change.is_broken ? severity::warning : severity::info, change.is_broken ? "link_broken" : "link_restored"}
          .with("node", self_.name)
          .with("to", node.name));
  if (change.is_broken) {
    out_.log.back().with("message",
                         "this node cannot reach a member, although other members can reach it; check the network and "
                         "firewalls between this node and that member");
  }
}

void node_core::set_serves(bool serves) {
  if (serves_ == serves) return;
  serves_ = serves;
  members_changed_ = true;
  out_.registrations.serves = serves;
  out_.registrations.view = view();
  silenced_.clear();  // when this node regains the majority, `poll_membership` fills the set anew
  peers_.for_each([&](const known_node& peer) { report_reachability(peer.node); });
  out_.log.push_back(event{serves ? severity::info : severity::warning, serves ? "majority_found" : "majority_lost"}
                         .with("node", self_.name)
                         .with("cluster", options_.cluster));
  if (!serves) {
    out_.log.back().with("message",
                         "this node cannot reach a majority of the members, so its listings are empty and it runs no "
                         "singletons or entities; fix the network, or start the missing nodes");
  }
}

void node_core::mark_silenced(const actor_node& node) {
  silenced_.insert(node);
  report_reachability(node);
}

void node_core::report_reachability(const actor_node& node) {
  const bool is_unreachable = !serves_ || silenced_.contains(node);
  if (is_unreachable == reported_unreachable_.contains(node)) return;
  using reach = registration_update::reach;
  out_.registrations.nodes.push_back({node, is_unreachable ? reach::unreachable : reach::reachable});
  if (is_unreachable) {
    reported_unreachable_.insert(node);
  } else {
    reported_unreachable_.erase(node);
  }
}

void node_core::remove_peer(std::string_view name, member_event_kind kind, instant now) {
  const known_node_ptr peer = take_peer(name, kind);
  gossip_->forget(peer->origin, now);
  report_departures();
  actors_.handle_node_removed(peer->node);
}

known_node_ptr node_core::take_peer(std::string_view name, member_event_kind kind) {
  known_node_ptr peer = peers_.take(name);
  members_changed_ = true;
  out_.events.push_back({kind, peer->node, peer->address()});
  if (phase_ != phase::ended) out_.log.push_back(log_entry_of(out_.events.back(), self_.name));
  departing_.insert(peer->node);
  initial_sync_.handle_lost(peer->origin);
  silenced_.erase(peer->node);
  broken_links_.erase(peer->node);
  if (drain_) drain_->stop_waiting_for(peer->node);
  return peer;
}

void node_core::report_departures() {
  using reach = registration_update::reach;
  std::erase_if(departing_, [&](const actor_node& node) {
    if (gossip_->is_dropping(to_origin(node))) {
      if (reported_unreachable_.insert(node).second) out_.registrations.nodes.push_back({node, reach::unreachable});
      return false;
    }
    out_.registrations.nodes.push_back({node, reach::gone});
    reported_unreachable_.erase(node);
    return true;
  });
}

// Marks overdue stale peers as unreachable, and later removes them. A peer is *stale* if this node knew it before
// rejoining, and has not met it since.
void node_core::expire_stale_peers(instant now) {
  for (const std::string& name : peers_.overdue_stale(now)) {
    if (peers_.is_reachable(name)) {
      set_reachable(*peers_.find(name), /*is_reachable=*/false, now);
      mark_silenced(peers_.find(name)->node);
      peers_.set_stale(name, now + options_.membership.removal_timeout);
    } else {
      // Only this node has lost the member; the cluster has not removed it. So allow the same incarnation to return.
      const known_node_ptr peer = take_peer(name, member_event_kind::removed);
      gossip_->drop_member(peer->origin);
      report_departures();
      actors_.handle_node_dropped(peer->node);
      // Add the member again if it is alive under a lower incarnation, which `handle_member_up` has ignored so far.
      // That happens if it restarted after its clock was set back, because incarnations come from the wall clock.
      add_if_member(name, now);
    }
  }
}

void node_core::add_if_member(std::string_view name, instant now) {
  const membership::member_ptr member = participant_->find(name);
  if (member == nullptr) return;
  handle_member_up(member, now);
  if (participant_->state_of(name, member->incarnation) == membership::member_state::unreachable) {
    set_reachable(*peers_.find(name), /*is_reachable=*/false, now);
  }
  if (participant_->is_silenced(name, member->incarnation)) mark_silenced(peers_.find(name)->node);
}

// --- rejoining and ending ---

void node_core::rejoin(std::uint64_t refused_incarnation, std::vector<std::string> seeds, std::string_view invited_by,
                       std::string_view reason, instant now) {
  const std::uint64_t incarnation_min = std::max(refused_incarnation, self_.incarnation.value()) + 1;
  const auto next = membership::make_incarnation(wall_clock_ms(now), random_, membership::incarnation{incarnation_min});
  for (const auto& seed : options_.seeds) {
    if (!std::ranges::contains(seeds, seed)) seeds.push_back(seed);
  }
  seeds.resize(std::min(seeds.size(), options_.membership.seeds_max));
  auto restarted = start_participant(next, seeds, invited_by, now);
  if (restarted) restarted = gossip_->reincarnate(gossip::incarnation{next.value()});
  if (!restarted) {
    end(fmt::format("this node could not rejoin the cluster: {}", restarted.error().message), now);
    return;
  }
  ++counters_.rejoins;
  broken_links_.clear();
  members_changed_ = true;
  // Match the restarted membership protocol, which assumes a majority and reports only changes.
  set_serves(/*serves=*/true);
  initial_sync_ = {options_, address_, now};
  out_.registrations.view = view();
  // Send the pending offers and acceptances before `self_` changes, because they are for the old incarnation's links.
  poll_actors(now);
  out_.link_controls.clear();  // drop the unsent watch messages, because the old incarnation's links are closing
  self_.incarnation = node_incarnation{next.value()};
  out_.new_identity = self_;
  out_.registrations.new_identity = self_;
  actors_.handle_new_incarnation(self_);
  // Keep the known peers for a while, so that the restarted membership protocol can find them again. If it does not
  // find a peer in time, this node may take over that peer's work without consulting the other members. So with
  // `keep_majority`, wait at least `majority_delay`: until then, the peer may still count this node's old incarnation
  // towards its majority.
  const duration reunion_timeout = std::max(
      options_.reunion_timeout, options_.membership.keep_majority ? options_.membership.majority_delay : duration{});
  peers_.for_each([&](const known_node& peer) {
    const bool is_reachable = peers_.is_reachable(peer.node.name);
    peers_.set_stale(peer.node.name, now + (is_reachable ? reunion_timeout : options_.membership.removal_timeout));
  });
  set_phase(drain_ ? phase::leaving : phase::joining);
  out_.log.push_back(
      event{severity::warning, "came_back_as_new_member"}
          .with("node", self_.name)
          .with("incarnation", self_.incarnation)
          .with("why", reason)
          .with(
              "message",
              "this node is joining again as a new member; if this repeats, look for network failures or long pauses"));
}

void node_core::close_registrations(std::string reason, bool is_failure) {
  closed_reason_ = std::move(reason);
  out_.registrations.closed = registration_update::closing{closed_reason_, is_failure};
}

void node_core::end(std::string reason, instant now) {
  set_phase(phase::ended);
  out_.registrations.view = view();
  end_reason_ = std::move(reason);
  close_registrations(end_reason_.empty()
                          ? fmt::format("this node has left the cluster '{}'", options_.cluster)
                          : fmt::format("this node had to leave the cluster '{}': {}", options_.cluster, end_reason_),
                      /*is_failure=*/!end_reason_.empty());
  while (!peers_.empty()) {
    const std::string name = peers_.any().node.name;
    remove_peer(name, member_event_kind::removed, now);
  }
  while (gossip_->has_slices()) gossip_->do_slice(now);  // finish now, because an ended node gets no more ticks
  actors_.handle_cluster_left();
  out_.log.push_back(
      event{end_reason_.empty() ? severity::info : severity::error, "cluster_left"}
          .with("node", self_.name)
          .with("cluster", options_.cluster)
          .with("why", end_reason_.empty() ? std::string_view{"the program asked it to leave"} : end_reason_));
  if (!end_reason_.empty()) {
    out_.log.back().with("message",
                         "this node was forced out of its cluster; unless it joins again by itself, fix the cause "
                         "(see the field 'why') and restart the node");
  }
}

void node_core::set_phase(cluster::phase next) {
  members_changed_ = members_changed_ || phase_ != next;
  phase_ = next;
}

}  // namespace muster::cluster
