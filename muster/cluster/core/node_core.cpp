#include "muster/cluster/core/node_core.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "muster/cluster/identity.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/roles.hpp"
#include "muster/cluster/wire/path_messages.hpp"
#include "muster/gossip/message_codec.hpp"

namespace muster::cluster {

// --- start ---

result<std::unique_ptr<node_core>> node_core::make(options options, std::string address, std::uint64_t wall_clock_ms,
                                                   prng& random, instant now) {
  if (auto valid = validate(options); !valid) return fail(std::move(valid).error());
  std::unique_ptr<node_core> core{new node_core{std::move(options), std::move(address), wall_clock_ms, random, now}};
  if (auto started = core->start(now); !started) return fail(std::move(started).error());
  return core;
}

node_core::node_core(options options, std::string address, std::uint64_t wall_clock_ms, prng& random, instant now)
    : options_{std::move(options)},
      address_{std::move(address)},
      random_{random},
      start_wall_clock_ms_{wall_clock_ms},
      start_time_{now},
      cluster_key_{cluster_key(options_.cluster)},
      self_{options_.name, node_incarnation{membership::make_incarnation(wall_clock_ms, random).value()}},
      actors_{options_, self_, /*reachability_of=*/[this](const actor_node& node) -> std::optional<bool> {
                if (peers_.find(node) == nullptr) return std::nullopt;
                return peers_.is_reachable(node.name) && !peers_.is_stale(node.name);
              }} {}

result<void> node_core::start(instant now) {
  if (auto started = start_participant(membership::incarnation{self_.incarnation.value()}, options_.seeds,
                                       /*invited_by=*/{}, now);
      !started) {
    return started;
  }
  // Shorten `forgotten_horizon`, the time for which gossip rejects a removed node. Otherwise gossip could still reject
  // a node that the membership protocol has accepted again after `removed_horizon`.
  if (options_.gossip.forgotten_horizon > options_.membership.removed_horizon) {
    options_.gossip.forgotten_horizon =
        std::max(options_.membership.removed_horizon - 2 * options_.gossip.gossip_interval,
                 10 * options_.gossip.gossip_interval);
  }
  constexpr std::size_t default_slice_registrations = 1024;
  if (options_.gossip.slice_registrations_max == 0) {
    options_.gossip.slice_registrations_max = default_slice_registrations;
  }
  auto replicator = gossip::replicator::make(options_.gossip, to_origin(self_), random_, now);
  if (!replicator) return fail(std::move(replicator).error());
  gossip_ = *std::move(replicator);
  out_.new_identity = self_;
  // A node without seeds starts a new cluster, and has no registrations to wait for. So check right away whether its
  // listings are complete.
  if (options_.seeds.empty() && options_.membership.may_form_cluster) {
    initial_sync_.handle_joined(now);
    poll_initial_sync(now);
  }
  return {};
}

result<void> node_core::start_participant(membership::incarnation incarnation, const std::vector<std::string>& seeds,
                                          std::string_view invited_by, instant now) {
  membership::options options = options_.membership;
  options.name = options_.name;
  options.incarnation = incarnation;
  options.address = address_;
  options.meta = pack_roles({options_.meta, options_.roles});
  options.cluster = options_.cluster;
  options.seeds = seeds;
  options.configured_seeds = options_.seeds;
  options.may_be_seed = options_.may_be_seed;
  options.invited_by = invited_by;
  options.has_just_started = options.has_just_started && participant_ == nullptr;
  options.may_form_cluster = options.may_form_cluster || participant_ != nullptr;
  if (participant_) options.former_size = participant_->status().size_to_remember;
  auto participant = membership::participant::make(std::move(options), random_, now);
  if (!participant) return fail(std::move(participant).error());
  participant_ = *std::move(participant);
  return {};
}

// --- input ---

void node_core::handle_frame(byte_view frame, std::string_view authenticated_name, instant now) {
  if (phase_ == phase::ended) return;
  ++counters_.frames_received;
  counters_.bytes_received += frame.size();
  const std::string_view sender_name = authenticated_name.empty() ? "an unnamed peer" : authenticated_name;
  if (frame.size() > frame_bytes_max()) {
    ++counters_.oversized;
    log_offence(
        "oversized_frame", sender_name,
        fmt::format(
            "the frame has {} bytes, but at most {} are allowed; use the same cluster.frame-bytes-max on all nodes",
            frame.size(), frame_bytes_max()));
    return;
  }
  const auto decoded = decode_frame(frame);
  if (!decoded) {
    ++counters_.malformed;
    log_offence("malformed_frame", sender_name, decoded.error().message);
    return;
  }
  const frame_header& header = decoded->header;
  if (!allows_name(authenticated_name, header.name) || is_guest_name(header.name)) {
    ++counters_.impersonated;
    log_offence(
        "impersonated", sender_name,
        fmt::format("it claimed to be '{}', which is a guest's name or does not match its certificate", header.name));
    return;
  }
  if (header.cluster != cluster_key_) {
    ++counters_.other_cluster;
    log_offence(
        "frame_of_other_cluster", header.name,
        fmt::format("the sender does not belong to the cluster '{}'; check the seeds and cluster.name of both nodes",
                    options_.cluster));
    // Let membership frames through, so that the membership protocol can tell the sender that it may not join.
    if (header.layer != channel::membership) return;
  }
  switch (header.layer) {
    case channel::membership:
      return participant_->handle_message(decoded->payload, authenticated_name.empty() ? "" : header.name, now);
    case channel::gossip: handle_gossip(*decoded, now); return;
    case channel::actors: handle_actors(*decoded, now); return;
  }
}

const known_node* node_core::sender_of(const frame_view& frame, instant now) {
  const known_node* const peer = peers_.find(frame.header.name);
  const std::uint64_t sender_incarnation = frame.header.incarnation;
  if (peer != nullptr && peer->node.incarnation.value() == sender_incarnation) return peer;
  const bool may_become_member =
      (peer == nullptr || peer->node.incarnation.value() < sender_incarnation) && frame.header.name != self_.name &&
      !participant_->is_removed(frame.header.name, membership::incarnation{sender_incarnation});
  if (!may_become_member || !early_frames_.hold(frame, now)) ++counters_.from_non_members;
  return nullptr;
}

void node_core::handle_gossip(const frame_view& frame, instant now) {
  const known_node* const sender = sender_of(frame, now);
  if (sender == nullptr) return;
  const auto decoded = gossip::decode(frame.payload);
  if (!decoded) {
    ++counters_.malformed;
    log_offence("malformed_gossip", sender->node.name, decoded.error().message);
    return;
  }
  gossip_->handle_message(sender->origin, *decoded, now);
  const auto* const greeting = std::get_if<gossip::greeting>(&*decoded);
  if (greeting == nullptr) return;
  initial_sync_.handle_greeting(sender->origin, greeting->own.version);
  // Treat a reply to a greeting as the peer's confirmation that it has seen this leaving node withdraw its
  // registrations. This holds because the node sent its greeting after the withdrawals.
  if (drain_ && !greeting->wants_reply) drain_->handle_confirmed(sender->node, now);
}

void node_core::handle_actors(const frame_view& frame, instant now) {
  const known_node* const sender = sender_of(frame, now);
  if (sender == nullptr) return;
  if (drain_) drain_->handle_received(now);
  if (late_senders_) late_senders_->handle_message();
  if (const auto handled = actors_.handle_payload(sender->node, frame.payload, now); !handled) {
    ++counters_.malformed;
    log_offence("malformed_actor_message", sender->node.name, handled.error().message);
  }
}

void node_core::handle_connection_lost(std::string_view address, instant now) {
  if (phase_ != phase::ended) participant_->handle_connection_lost(address, now);
}

void node_core::handle_connection_refused(std::string_view address, instant now) {
  initial_sync_.drop_seed(address);
  if (phase_ != phase::ended) participant_->handle_connection_refused(address, now);
}

void node_core::handle_connection_accepted(std::string_view address, instant now) {
  if (phase_ != phase::ended) participant_->handle_connection_accepted(address, now);
}

void node_core::set_may_form_cluster(bool is_allowed) {
  if (phase_ != phase::ended) participant_->set_may_form_cluster(is_allowed);
}

void node_core::log_offence(std::string_view offence, std::string_view offender, std::string_view reason) {
  constexpr std::size_t logged_offences_max = 1024;
  if (logged_offences_.size() >= logged_offences_max ||
      !logged_offences_.insert(fmt::format("{} {}", offence, offender)).second)
    return;
  out_.log.push_back(event{severity::warning, "offence_in_cluster"}
                         .with("node", self_.name)
                         .with("offender", offender)
                         .with("offence", offence)
                         .with("why", reason)
                         .with("message",
                               "traffic between this node and a peer was rejected, for the reason in the field 'why'; "
                               "check that both nodes have matching cluster names, certificates and limits"));
}

// --- from the driver ---

void node_core::handle_drain(instant now, bool has_guests) {
  if (phase_ == phase::ended || drain_) {
    // The node has ended or is already draining. If the wait is over, set `is_drain_over` again for this caller.
    out_.is_drain_over = out_.is_drain_over || phase_ == phase::ended || is_drain_over_reported_;
    return;
  }
  // Before it leaves, this node waits for messages that peers may still send to its actors. Peers find these actors
  // through registrations, or through path routers. A peer's router for "/user/worker" shows up here as a watch of the
  // path "?/user/worker" ("?" is `answer_prefix`). Without registrations, guests and such watches, the node waits only
  // for its own last messages to arrive.
  const bool has_registrations = !peers_.empty() && gossip_->own_registration_count() > 0;
  const bool can_be_found = has_registrations || has_guests || actors_.is_prefix_watched(answer_prefix);
  drain_.emplace(options_.drain_quiet, options_.drain_timeout, now, can_be_found ? now : last_sent_);
  set_phase(phase::leaving);
  close_registrations(fmt::format("this node is leaving the cluster '{}'", options_.cluster), /*is_failure=*/false);
}

void node_core::handle_leave(instant now) {
  if (const auto late = std::exchange(late_senders_, {}); late && late->may_lose_messages()) warn_of_lost_messages();
  if (phase_ == phase::ended) return;
  set_phase(phase::leaving);
  participant_->handle_leave(now);
}

void node_core::handle_abort(std::string reason, instant now) {
  if (phase_ == phase::ended) return;
  // Set the reason first, because `poll_membership` ends the node and reads `end_reason_` at once if no peer is
  // reachable.
  end_reason_ = std::move(reason);
  handle_leave(now);
  poll_membership(now);
  if (phase_ != phase::ended) end(end_reason_, now);
}

void node_core::handle_tick(instant now) {
  if (phase_ == phase::ended) return;
  if (participant_->next_deadline() <= now) participant_->handle_tick(now);
  if (gossip_->next_deadline() <= now) gossip_->handle_tick(now);
  if (next_slice_at_ <= now) {
    next_slice_at_ = instant_never;
    gossip_->do_slice(now);
  }
  actors_.handle_tick(now);
  expire_stale_peers(now);
  counters_.from_non_members += early_frames_.expire(now);
}

instant node_core::next_deadline() const {
  if (phase_ == phase::ended) return instant_never;
  const instant drain_deadline = drain_ && !is_drain_over_reported_
                                     ? std::max(drain_->deadline(), initial_sync_.calls_seeds_until())
                                     : instant_never;
  return std::min({participant_->next_deadline(), gossip_->next_deadline(), actors_.next_deadline(),
                   peers_.next_stale_deadline(), early_frames_.next_deadline(), drain_deadline, next_slice_at_,
                   initial_sync_.next_deadline()});
}

// --- from this node's actors ---

void node_core::handle_watch(const death_watch& watcher, instant now) {
  const actor_node node = watcher.target().node;
  const known_node* const peer = peers_.find(node.name);
  const bool is_gone = phase_ == phase::ended || (node.name == self_.name && node.incarnation <= self_.incarnation) ||
                       (peer != nullptr && peer->node.incarnation > node.incarnation) ||
                       participant_->is_removed(node.name, membership::incarnation{node.incarnation.value()});
  actors_.watch(watcher, is_gone, now);
}

// --- from the links ---

void node_core::handle_link_control(const actor_node& peer, byte_view envelope, instant now) {
  if (const auto handled = actors_.handle_link_control(peer, envelope, now); !handled) {
    ++counters_.malformed;
    log_offence("malformed_actor_message", peer.name, handled.error().message);
  }
}

void node_core::handle_link_traffic(const link_traffic& traffic, instant now) {
  actors_.count(traffic);
  if (traffic.has_sent_tell) last_sent_ = now;
  if (!drain_) return;
  if (traffic.has_sent_tell) drain_->handle_sent(now);
  if (traffic.has_received_request) drain_->handle_request(now);
  if (traffic.has_received_tell || traffic.is_receiving) drain_->handle_received(now);
  if (late_senders_ && traffic.has_received_tell) late_senders_->handle_message();
  if (late_senders_ && traffic.is_receiving) late_senders_->handle_piece(now);
}

// --- reads ---

bool node_core::is_member(const actor_node& node) const { return peers_.find(node) != nullptr; }

bool node_core::is_reachable(const actor_node& node) const {
  return node == self_ || (is_member(node) && peers_.is_reachable(node.name));
}

std::vector<key_count> node_core::keys(std::string_view prefix) const {
  std::vector<key_count> out;
  gossip_->for_each_key([&](const gossip::shared_text& key, std::size_t count) {
    if (key.view().starts_with(prefix)) out.push_back({std::string{key.view()}, count});
  });
  return out;
}

view_state node_core::view() const noexcept {
  if (phase_ != phase::ended && !initial_sync_.is_done()) return view_state::gathering;
  return phase_ != phase::ended && serves_ ? view_state::complete : view_state::cut_off;
}

std::shared_ptr<const member_snapshot> node_core::members() const {
  auto out = std::make_shared<member_snapshot>();
  out->self = self_;
  out->phase = phase_;
  out->why_ended = end_reason_;
  out->serves = serves_ && phase_ != phase::ended;
  out->will_rejoin = options_.rejoin && !end_reason_.empty() && may_rejoin_;
  out->view = view();
  out->members.reserve(peers_.size() + 1);
  peers_.for_each([&](const known_node& peer) {
    auto [meta, roles] = unpack_roles(peer.member->meta);
    out->members.push_back({peer.node, peer.address(), std::move(meta), peers_.is_reachable(peer.node.name),
                            std::move(roles), broken_links_.contains(peer.node)});
  });
  out->members.push_back({self_, address_, options_.meta, /*is_reachable=*/true, options_.roles});
  std::ranges::sort(out->members, {}, [](const member& member) -> const std::string& { return member.node.name; });
  return out;
}

node_counters node_core::counters() const {
  node_counters out = counters_;
  out.actors = actors_.counters();
  return out;
}

std::uint64_t node_core::wall_clock_ms(instant now) const {
  const auto elapsed_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now - start_time_).count();
  return start_wall_clock_ms_ + static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed_ms, 0));
}

std::size_t node_core::frame_bytes_max() const noexcept { return incoming_frame_bytes_max(options_); }

}  // namespace muster::cluster
