#include "muster/membership/protocol.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "muster/membership/jitter.hpp"
#include "muster/membership/member_pool.hpp"

namespace muster::membership {

namespace {

/// The most bytes that a message with piggybacked gossip needs besides the sender's name and the claims. The terms are:
/// version and kind, the length of the sender's name, two incarnations, the largest body (a `ping_request`: sequence,
/// length of the name, name, incarnation), and the number of claims.
constexpr std::size_t overhead_bytes = 2 + 2 + 16 + 10 + 2 + name_bytes_max + 8 + 3;

}  // namespace

participant::protocol::protocol(options options, prng& random, instant now)
    : options_{std::move(options)},
      random_{random},
      self_{options_.pool != nullptr
                ? options_.pool->share(options_.name, options_.incarnation, options_.address, options_.meta)
                : make_member(options_.name, options_.incarnation, options_.address, options_.meta)},
      departed_{options_.removed_max},
      awareness_{options_.awareness_max},
      now_with_pauses_{now},
      now_{now},
      // Start at a random number, so that an answer meant for a previous incarnation is unlikely to match a request.
      sequence_{random_.below(std::uint64_t{1} << 14U)},
      seeds_{options_, table_, random_, now} {
  table_.add(self_, claim_state::alive, /*counter=*/0, random_);
  if (options_.keep_majority) majority_lease_.emplace(options_, now);
  next_sync_ = now_ + jittered(random_, options_.sync_interval);
  seeds_.schedule_heal(now_);
  join_seeds();
}

// --- time ---

void participant::protocol::advance(instant now) {
  if (now <= now_with_pauses_) {
    return;  // if the clock jumps back, time stands still until it catches up
  }
  // If a deadline is long overdue, this process was paused, and answers to its probes may be waiting unread. Subtract
  // the pause and one probe timeout from `now_`, so that the process reads these answers before it suspects a member.
  const instant deadline = next_internal_deadline();
  if (deadline != instant_never && now - paused_total_ > deadline + options_.pause_threshold) {
    const duration overdue = (now - paused_total_) - deadline;
    paused_total_ += std::min(overdue + options_.probe_timeout, now - now_with_pauses_);
    ++counters_.pauses;
    constexpr std::size_t pause_penalty = 2;
    awareness_.raise_score(pause_penalty);
    if (overdue >= options_.removed_horizon) {
      // The other members may have removed this incarnation and already forgotten the removal. Then no removal notice
      // would ever arrive. So this process rejoins as a new incarnation, without waiting for a notice.
      request_rejoin(self_->incarnation, /*invited_by=*/{},
                     "this process was paused for so long that the other members may have removed and forgotten it");
    }
  }
  now_with_pauses_ = now;
  now_ = now - paused_total_;
}

instant participant::protocol::next_internal_deadline() const {
  if (phase_ == phase::ended) return instant_never;
  instant deadline = std::min({probes_.next_deadline(), seeds_.next_deadline(), next_gossip_, next_sync_,
                               majority_deadline_, last_probes_at_, departed_.next_expiry()});
  if (leave_) deadline = std::min(deadline, leave_->next_deadline());
  if (!timers_.empty()) deadline = std::min(deadline, timers_.top().deadline);
  return deadline;
}

instant participant::protocol::next_deadline() const {
  const instant deadline = next_internal_deadline();
  const instant lease_deadline =
      majority_lease_ && phase_ != phase::ended ? majority_lease_->next_deadline() : instant_never;
  return std::min(deadline == instant_never ? instant_never : deadline + paused_total_, lease_deadline);
}

void participant::protocol::set_timer(instant deadline, timer_kind kind, std::uint64_t id) {
  timers_.push({.deadline = deadline, .kind = kind, .id = id});
}

void participant::protocol::run_timers() {
  while (phase_ != phase::ended && next_internal_deadline() <= now_) {
    if (!timers_.empty() && timers_.top().deadline <= now_) {
      const timer expired = timers_.top();
      timers_.pop();
      fire(expired);
      continue;
    }
    departed_.expire(now_);
    if (last_probes_at_ <= now_) probe_unreachable();
    if (majority_deadline_ <= now_) decide_majority();
    if (phase_ == phase::ended) return;
    if (leave_ && leave_->next_deadline() <= now_) continue_leave();
    if (phase_ == phase::ended) return;
    if (probes_.is_probe_due(now_)) probe_next();
    if (probes_.is_challenge_due(now_)) probe_challenged_members();
    if (seeds_.is_join_due(now_)) join_seeds();
    if (next_sync_ <= now_) compare_tables();
    if (seeds_.is_heal_due(now_)) try_to_heal();
    for (const auto& address : seeds_.take_due_lost_seeds(now_)) {
      seeds_.expire_hellos_to(address, now_);
      if (phase_ == phase::joined) send_hello(nullptr, address, hello_purpose::compare);
    }
    // Gossip comes last, so that it includes the membership changes from the steps above.
    if (next_gossip_ <= now_) gossip_now();
  }
}

void participant::protocol::fire(const timer& expired) {
  const auto index = static_cast<slot>(expired.id);
  switch (expired.kind) {
    case timer_kind::probe_indirectly: probe_indirectly(expired.id); break;
    case timer_kind::probe_ends: probe_failed(expired.id); break;
    case timer_kind::relay_ends: end_relayed_probe(expired.id, /*is_refused=*/false); break;
    case timer_kind::link_check: continue_link_check(index); break;
    case timer_kind::suspicion_ends:
      if (const auto found = suspicions_.find(index); found != suspicions_.end() && found->second.deadline() <= now_) {
        set_unreachable(index, table_.at(index).counter);
      }
      break;
    case timer_kind::removal:
      if (const auto found = removal_deadlines_.find(index);
          found != removal_deadlines_.end() && found->second <= now_) {
        if (majority_deadline_ != instant_never) {
          decide_majority();  // count the majority before removals shrink the table
        }
        if (phase_ != phase::ended) remove(index, claim_state::removed);
      }
      break;
  }
}

// --- inputs ---

void participant::protocol::handle_message(byte_view content, std::string_view authenticated_name, instant now) {
  advance(now);
  if (phase_ == phase::ended) return;
  ++counters_.messages_received;
  const auto decoded = decode(content);
  if (!decoded) {
    ++counters_.malformed;
  } else if (!authenticated_name.empty() && authenticated_name != decoded->from.name) {
    ++counters_.impersonated;
  } else {
    receive(*decoded);
  }
  run_timers();
}

void participant::protocol::handle_tick(instant now) {
  advance(now);
  run_timers();
}

ready participant::protocol::poll_ready(instant now) {
  advance(now);
  run_timers();
  update_lease();
  if (reported_version_ != version_) {
    reported_version_ = version_;
    out_.members_changed = true;
  }
  return std::exchange(out_, {});
}

// --- effects ---

header participant::protocol::header_to(incarnation to) const noexcept {
  return {.name = self_->name, .incarnation = self_->incarnation, .to = to};
}

sender_info participant::protocol::own_sender_info() const noexcept {
  return {.cluster = options_.cluster,
          .versions = supported_versions,
          .address = self_->address,
          .meta = self_->meta,
          .counter = table_.at(member_table::self).counter};
}

void participant::protocol::post(member_ptr to, std::string address, traffic kind, bytes content) {
  ++counters_.messages_sent;
  counters_.bytes_sent += content.size();
  out_.messages.push_back(
      {.to = std::move(to), .address = std::move(address), .kind = kind, .content = std::move(content)});
}

std::size_t participant::protocol::update_bytes_max() const noexcept {
  return options_.message_bytes_max - overhead_bytes - self_->name.size();
}

void participant::protocol::send(const member_ptr& to, body payload, traffic kind,
                                 const std::optional<claim>& first_claim, std::span<const claim> extra_claims) {
  message out{.from = header_to(to->incarnation), .body = std::move(payload), .updates = {}};
  std::size_t bytes_left = update_bytes_max();
  bool all_fit = true;
  const auto append = [&](const std::optional<claim>& claim) {
    if (claim && encoded_bytes(*claim) <= bytes_left) {
      bytes_left -= encoded_bytes(*claim);
      out.updates.push_back(*claim);
    } else if (claim) {
      all_fit = false;
    }
  };
  append(first_claim);
  if (const slot index = table_.find(*to); index != none) {
    // If we suspect the receiver or consider it unreachable, include that claim, so that the receiver can refute it
    // (Lifeguard, section IV-C: the buddy system).
    append(accusation_of(index));
    if (majority_lease_) majority_lease_->votes().record_sent(*to, now_with_pauses_);
  }
  const bool is_vote = majority_lease_ && std::holds_alternative<ack>(out.body);
  if (is_vote) append(refusal_of_support(*to));
  for (const claim& item : extra_claims) {
    append(item);
  }
  // With keep_majority, send the answer as plain `gossip` instead of an `ack` if our corrections of the ping's claims
  // did not all fit. An `ack` would confirm every claim that it does not correct.
  if (is_vote && !all_fit) out.body = gossip{};
  if (is_vote && majority_lease_->is_self_established()) append(established_mark);
  updates_.take(out.updates, bytes_left);
  bytes content = encode(out);
  // Count this transmission. A claim leaves the queue after `retransmit_factor` * ceil(log10(members + 1)) of them.
  updates_.mark_sent(options_.retransmit_factor *
                     static_cast<std::size_t>(std::ceil(std::log10(static_cast<double>(table_.size() + 1)))));
  post(to, /*address=*/{}, kind, std::move(content));
}

void participant::protocol::send_without_updates(const member_ptr& to, std::string_view address,
                                                 incarnation to_incarnation, body content, traffic kind) {
  const message out{.from = header_to(to_incarnation), .body = std::move(content), .updates = {}};
  post(to, to ? std::string{} : std::string{address}, kind, encode(out));
}

bytes participant::protocol::introduction_to(const member& target) {
  const slot index = table_.find(target);
  if (phase_ == phase::leaving || phase_ == phase::ended || index == none || table_.at(index).knows_us) return {};
  // `root` is the hash of the member table. The receiver reads it only if the purpose is `compare`.
  return encode(message{
      .from = header_to(target.incarnation),
      .body =
          hello{.purpose = hello_purpose::introduce, .sequence = ++sequence_, .sender = own_sender_info(), .root = 0},
      .updates = {}});
}

void participant::protocol::queue_update(update_queue::item update) {
  if (table_.size() <= 1) {
    return;  // Without peers there is nothing to gossip to. A new peer gets the whole table anyway.
  }
  updates_.put(std::move(update));
  if (next_gossip_ == instant_never) {
    // If the last gossip was at least one interval ago, gossip at once. An isolated change then spreads without delay.
    next_gossip_ = last_gossip_ == instant::min() ? now_ : std::max(now_, last_gossip_ + options_.gossip_interval);
  }
}

void participant::protocol::gossip_now() {
  next_gossip_ = instant_never;
  last_gossip_ = now_;
  std::vector<slot> targets;
  const auto is_eligible = [&](slot index) {
    return table_.at(index).state != claim_state::unreachable && !std::ranges::contains(targets, index);
  };
  while (targets.size() < options_.gossip_fanout && !updates_.empty()) {
    const slot index = table_.pick(random_, is_eligible);
    if (index == none) break;
    targets.push_back(index);
    send(table_.at(index).member, gossip{}, traffic::gossip);
  }
  if (targets.empty()) {
    updates_.clear();
  } else if (!updates_.empty()) {
    next_gossip_ = now_ + options_.gossip_interval;
  }
}

// --- views ---

std::shared_ptr<const member_list> participant::protocol::members() const {
  if (!cached_members_ || cached_members_->version != version_) {
    auto list = std::make_shared<member_list>();
    list->version = version_;
    list->members.reserve(table_.size());
    table_.for_each([&](slot index) {
      const auto& entry = table_.at(index);
      list->members.push_back(
          {.member = entry.member,
           .state = entry.state == claim_state::unreachable ? member_state::unreachable : member_state::up});
    });
    std::ranges::sort(list->members, {},
                      [](const member_status& entry) -> const std::string& { return entry.member->name; });
    cached_members_ = std::move(list);
  }
  return cached_members_;
}

membership::status participant::protocol::status() const {
  // `size_to_remember` is the cluster size to pass as `options::former_size` if this process rejoins.
  return {.phase = phase_,
          .up = table_.reachable(),
          .suspected = table_.suspected(),
          .unreachable = table_.unreachable(),
          .remembered = departed_.size(),
          .pending_updates = updates_.size(),
          .awareness = awareness_.score(),
          .size_to_remember = majority_lease_ ? majority_lease_->size_to_remember() : 0,
          .counters = counters_};
}

}  // namespace muster::membership
