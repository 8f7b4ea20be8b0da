#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "muster/membership/message_codec.hpp"
#include "muster/membership/protocol.hpp"

namespace muster::membership {

namespace {

constexpr duration notice_interval = std::chrono::milliseconds{500};
constexpr std::size_t leave_pings_max = 8;
constexpr std::size_t farewells_max = 64;
constexpr std::size_t rejoin_extra_seeds_max = 8;

}  // namespace

// --- members that were removed although they are still running ---

void participant::protocol::send_removed_notice(departed::record& target, std::string_view address, bool is_answer) {
  if (address.empty() || (!is_answer && target.notified_at && now_ - *target.notified_at < notice_interval)) return;
  target.notified_at = now_;
  removed_notice out{.sender = own_sender_info(),
                     .side_size = table_.reachable(),
                     .side_lowest = lowest_reachable_address(),
                     .is_answer = is_answer,
                     .successor = {},
                     .successor_name = {},
                     .successor_address = {}};
  // Name the member, if any, that has taken the target's name or address with a later incarnation. The target needs it,
  // because it can rejoin only with an incarnation above that member's.
  const auto is_later = [&](slot index) {
    return index != none && table_.at(index).member->incarnation > target.member->incarnation;
  };
  slot successor_index = table_.find_name(target.member->name);
  if (!is_later(successor_index)) successor_index = table_.find_address(address);
  if (is_later(successor_index)) {
    const member& successor = *table_.at(successor_index).member;
    out.successor = successor.incarnation;
    out.successor_name = successor.name;
    out.successor_address = successor.address;
  }
  send_without_updates(/*to=*/nullptr, address, target.member->incarnation, out, traffic::bulk);
}

void participant::protocol::handle_removed_notice(const message& message, const removed_notice& notice,
                                                  bool sender_is_removed) {
  if (notice.sender.cluster != options_.cluster) {
    ++counters_.other_cluster;
    return;
  }
  if (phase_ == phase::leaving) {  // The sender has already removed us, which counts as its confirmation of our leave.
    std::erase_if(leave_->unconfirmed, [&](const member_ptr& member) {
      return member->name == message.from.name && member->incarnation == message.from.incarnation;
    });
    if (leave_->unconfirmed.empty()) continue_leave();
    return;
  }
  if (notice.successor > self_->incarnation) {
    const bool has_never_been_member =
        options_.has_just_started && options_.invited_by.empty() && !was_treated_as_member_;
    if (notice.successor_name == self_->name && notice.successor_address != self_->address && has_never_been_member) {
      // Replace the member that has our name and a higher incarnation. This process has only just started, so that
      // member is most likely an earlier run of it, from before the clock was set back. If that member is still alive,
      // its peers notify it that it has been replaced.
      request_rejoin(notice.successor, notice.sender.address,
                     fmt::format("this newly started process replaces the member '{}' at {}, which has the same name "
                                 "and a higher incarnation number",
                                 self_->name, notice.successor_address));
    } else if (notice.successor_name == self_->name && notice.successor_address != self_->address) {
      out_.replaced = fmt::format(
          "another process named '{}' is a member of the cluster '{}' at {} and is newer than this one at {}: names "
          "must be unique; give one of the two another name",
          self_->name, options_.cluster, notice.successor_address, self_->address);
      end();
    } else {
      request_rejoin(notice.successor, notice.sender.address,
                     "other members remember a process at this address with a higher incarnation number, possibly "
                     "because the clock was set back");
    }
    return;
  }
  if (sender_is_removed) {
    // After a long network split, each side has removed the other. Only the smaller side rejoins, so that the larger
    // one keeps its state. Both sides compare the same values: first their sizes, then their lowest addresses.
    const auto own_side = std::tuple{table_.reachable(), lowest_reachable_address()};
    const auto other_side = std::tuple{static_cast<std::size_t>(notice.side_size), notice.side_lowest};
    const bool keeps_incarnation =
        std::get<0>(own_side) != std::get<0>(other_side)   ? std::get<0>(own_side) > std::get<0>(other_side)
        : std::get<1>(own_side) != std::get<1>(other_side) ? std::get<1>(own_side) < std::get<1>(other_side)
                                                           : self_->incarnation < message.from.incarnation;
    if (keeps_incarnation) {
      if (auto* record = departed_.find(message.from.name, message.from.incarnation);
          record != nullptr && !notice.is_answer) {
        send_removed_notice(*record, notice.sender.address, /*is_answer=*/true);
      }
      return;
    }
  }
  request_rejoin(self_->incarnation, notice.sender.address,
                 fmt::format("'{}' at {} says that this process has been removed from the cluster", message.from.name,
                             notice.sender.address));
}

void participant::protocol::request_rejoin(incarnation above, std::string_view invited_by, std::string reason) {
  rejoin out{.above = above, .invited_by = std::string{invited_by}, .seeds = {}, .reason = std::move(reason)};
  const auto add_seed = [&](std::string_view address) {
    if (address != self_->address && !std::ranges::contains(out.seeds, address)) out.seeds.emplace_back(address);
  };
  for (const std::string& address : options_.seeds) add_seed(address);
  if (invited_by.empty()) {
    // No member has told us to rejoin through its address, so add some live members as seeds.
    const std::size_t seed_limit = out.seeds.size() + rejoin_extra_seeds_max;
    table_.for_each([&](slot index) {
      if (out.seeds.size() < seed_limit && table_.at(index).state == claim_state::alive) {
        add_seed(table_.at(index).member->address);
      }
    });
  }
  if (out.seeds.size() > options_.seeds_max) out.seeds.resize(options_.seeds_max);
  out_.rejoin = std::move(out);
  end();
}

void participant::protocol::end() {
  phase_ = phase::ended;
  updates_.clear();
  probes_.clear();
  seeds_.clear_hellos();
}

// --- leaving ---

void participant::protocol::handle_leave(instant now) {
  advance(now);
  if (phase_ == phase::ended || phase_ == phase::leaving) return;
  phase_ = phase::leaving;
  seeds_.stop_joining();
  probes_.schedule_probe(instant_never);
  majority_deadline_ = instant_never;
  leave_ = leave_state{.deadline = now_ + options_.leave_timeout, .first_sequence = sequence_ + 1};
  const auto is_eligible = [&](slot index) {
    return table_.at(index).state != claim_state::unreachable &&
           !std::ranges::contains(leave_->unconfirmed, table_.at(index).member);
  };
  while (leave_->unconfirmed.size() < leave_pings_max) {
    const slot index = table_.pick(random_, is_eligible);
    if (index == none) break;
    leave_->unconfirmed.push_back(table_.at(index).member);
  }
  announce_departure(self_, claim_state::left);

  // Send our leave notice also to the processes that have not answered our `hello`, because they may still add us as a
  // member. The notice uses the same connection, so it arrives after the `hello`.
  const auto called = seeds_.contacted_non_members();
  const message farewell{
      .from = header_to(incarnation{}), .body = gossip{}, .updates = {final_claim(*self_, claim_state::left)}};
  for (const std::string& address : called) post(/*to=*/nullptr, address, traffic::bulk, encode(farewell));
  // In a small cluster, notify every member of our leave directly. The few members that we ask to confirm it may be
  // about to leave too, and would then not gossip it.
  table_.for_each([&](slot index) {
    if (index == member_table::self || table_.size() > farewells_max || !is_eligible(index)) return;
    send(table_.at(index).member, gossip{}, traffic::gossip, farewell.updates.front());
  });

  continue_leave();
  // Wait for confirmations of our leave only from the members that know us, if there are any. The other members do not
  // have our address, so they cannot reply.
  const auto knows_us = [&](const member_ptr& member) { return table_.at(table_.find(*member)).knows_us; };
  if (std::ranges::any_of(leave_->unconfirmed, knows_us)) std::erase_if(leave_->unconfirmed, std::not_fn(knows_us));
  run_timers();
}

void participant::protocol::continue_leave() {
  if (leave_->unconfirmed.empty() || leave_->deadline <= now_) {
    out_.left = true;
    end();
    return;
  }
  leave_->next_ping_at = now_ + options_.probe_timeout;
  const claim leave_claim = final_claim(*self_, claim_state::left);
  for (const auto& member : leave_->unconfirmed) {
    send(member, ping{.sequence = ++sequence_}, traffic::probe, leave_claim);
  }
}

// --- majority ---

void participant::protocol::reconsider_majority() {
  if (!options_.keep_majority || phase_ == phase::leaving || phase_ == phase::ended) return;
  // In a network split, members become unreachable one by one. So wait for a period without changes before deciding
  // whether this side has the majority.
  majority_deadline_ = table_.unreachable() == 0 ? instant_never : now_ + options_.majority_delay;
  last_probes_at_ = table_.unreachable() == 0 ? instant_never : majority_deadline_ - options_.majority_delay / 4;
}

void participant::protocol::probe_unreachable() {
  last_probes_at_ = instant_never;
  if (phase_ == phase::leaving) return;
  std::vector<slot> silent;
  table_.for_each([&](slot index) {
    if (table_.at(index).state == claim_state::unreachable && !majority_lease_->is_stopped(index)) {
      silent.push_back(index);
    }
  });
  for (const slot index : silent) start_probe(index, /*is_urgent=*/true);
}

void participant::protocol::decide_majority() {
  majority_deadline_ = instant_never;
  const std::size_t reachable = table_.reachable();
  std::size_t unreachable = 0;
  bool loses_tie = false;
  const std::string_view own_lowest = lowest_reachable_address();
  table_.for_each([&](slot index) {
    if (table_.at(index).state != claim_state::unreachable || majority_lease_->is_on_no_side(index)) return;
    ++unreachable;
    loses_tie = loses_tie || table_.at(index).member->address < own_lowest;
  });
  if (reachable > unreachable || (reachable == unreachable && !loses_tie)) return;
  out_.must_leave = fmt::format("{} of {} members are unreachable, {}: with keep_majority this side stops serving",
                                unreachable, reachable + unreachable,
                                reachable == unreachable ? "among them the one with the lowest address" : "a majority");
  end();
}

std::string_view participant::protocol::lowest_reachable_address() const {
  std::string_view lowest;
  table_.for_each([&](slot index) {
    const auto& entry = table_.at(index);
    if (entry.state != claim_state::unreachable && (lowest.empty() || entry.member->address < lowest)) {
      lowest = entry.member->address;
    }
  });
  return lowest;
}

}  // namespace muster::membership
