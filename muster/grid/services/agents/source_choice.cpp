#include "muster/grid/services/agents/source_choice.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>
#include "muster/base/invariant.hpp"
#include "muster/base/prng.hpp"

namespace muster::grid::services::agents {
namespace {

/// How long the agent avoids reading from a replica that has reconnected. Right after a partition, such a replica still
/// considers the other agents dead. They reconnect within a second or two, so the wait restarts whenever the replica's
/// agent count rises.
constexpr duration probation = std::chrono::seconds{2};
constexpr duration probation_max = std::chrono::seconds{5};
/// How long another replica must be better before the agent switches to it. Replicas notice an agent's failure at
/// slightly different times, and that must not make all agents switch.
constexpr duration switch_delay = std::chrono::seconds{3};
constexpr duration new_source_time = std::chrono::seconds{6};
constexpr duration reload_return_time = std::chrono::seconds{5};
constexpr duration replica_start_time = std::chrono::seconds{6};
/// How long to wait for more sessions after one has opened. A starting agent connects to all replicas at once, but they
/// do not answer at the same time.
constexpr duration session_gap_max = std::chrono::seconds{1};

}  // namespace

void source_choice::handle_opened(link_id link, const std::string& replica_name, instant now) {
  replicas_[link] = {replica_name, replica_name == own_name_, prng{seed_ ^ link.value()}()};
  begin_probation(link, now);
}

void source_choice::handle_silent(link_id link, instant now) {
  replicas_.at(link).is_silent = true;
  is_own_silent_ |= replicas_.at(link).is_own;
  if (source_ == link) last_contact_ = now - node::protocol::replica_silence_max;
}

void source_choice::handle_responsive(link_id link, instant now) {
  replicas_.at(link).is_silent = false;
  begin_probation(link, now);
}

void source_choice::begin_probation(link_id link, instant now) {
  auto& one = replicas_.at(link);
  one.returned_at = now;
  if (one.is_own) is_own_silent_ = false;
  if (!has_had_source_) return;  // use the very first replica without delay: any data is better than none
  one.trusted_from = now + probation;
  if (source_ == link) source_.reset();
}

void source_choice::handle_replica_summary(link_id link, const replica_summary& counted, instant now) {
  auto& one = replicas_.at(link);
  if (!counted.knows_services) {
    one.trusted_from = {};  // no extra delay: a starting replica waits for the agents itself
  } else if (now < one.trusted_from && counted.agents_heard > one.counted.agents_heard) {
    one.trusted_from = std::min(now + probation, one.returned_at + probation_max);
  }
  one.counted = counted;
}

void source_choice::handle_closed(link_id link, instant now) {
  may_return_until_ = now + reload_return_time;
  if (source_ == link && is_heard(link)) last_contact_ = now;
  replicas_.erase(link);
  if (source_ == link) source_.reset();
}

bool source_choice::can_serve(const replica& one, instant now) const {
  return one.is_readable && one.counted.knows_services && now >= one.trusted_from && !one.is_silent;
}

bool source_choice::advance(instant now) {
  const auto best = std::ranges::max_element(replicas_, {}, [&](const auto& entry) {
    return std::tuple{can_serve(entry.second, now), entry.second.merit(), entry.second.tie_breaker};
  });
  const bool has_choice = best != replicas_.end() && can_serve(best->second, now);
  const bool may_stay = source_ && can_serve(replicas_.at(*source_), now);
  const bool is_outdone = has_choice && may_stay && best->second.merit() > replicas_.at(*source_).merit();
  switch_at_ = is_outdone ? std::min(switch_at_, now + switch_delay) : instant_never;
  const bool switches = has_choice && (!may_stay || now >= switch_at_);
  if (switches) {
    source_ = best->first;
    source_is_new_until_ = now + new_source_time;
    has_had_source_ = true;
    switch_at_ = instant_never;
  }
  is_source_heard_ = has_choice;
  MUSTER_INVARIANT(!is_source_heard_ || source_, "an agent that has a choice has a source");
  // Once another machine has connected to the agent's own replica, stop assuming a partition. If the agent was already
  // reading from that replica, do so after a short delay, because the machines reconnect one by one.
  const bool is_own_in_company = is_source_own() && replicas_.at(*source_).counted.agents_heard > 1;
  if (is_own_in_company && is_source_doubted()) {
    lone_doubt_ends_at_ = std::min(lone_doubt_ends_at_, switches ? now : now + probation_max);
  }
  if (now >= lone_doubt_ends_at_ || (source_ && !is_source_own())) lone_doubt_ends_at_ = instant_never;
  next_change_at_ = lone_doubt_ends_at_;
  for (const auto& [link, one] : replicas_) {
    if (now < one.trusted_from) next_change_at_ = std::min(next_change_at_, one.trusted_from);
  }
  if (source_ && is_heard(*source_)) last_contact_ = now;
  return switches;
}

bool source_choice::is_heard(link_id link) const {
  return has(link) && replicas_.at(link).is_readable && !replicas_.at(link).is_silent;
}

std::vector<link_id> source_choice::links() const {
  return replicas_ | std::views::keys | std::ranges::to<std::vector>();
}

std::map<link_id, std::uint64_t> source_choice::confirmers(instant now) const {
  std::map<link_id, std::uint64_t> out;
  for (const auto& [link, one] : replicas_) {
    if (can_serve(one, now)) out.emplace(link, one.present.digest);
  }
  return out;
}

bool source_choice::awaits_confirmer(instant now) const {
  if (now >= source_is_new_until_) return false;
  return now < may_return_until_ ||
         std::ranges::any_of(
             replicas_, [&](const auto& entry) { return is_heard(entry.first) && !can_serve(entry.second, now); });
}

instant source_choice::confirmers_due_at(instant now) const {
  instant out{};
  for (const auto& [link, one] : replicas_) {
    if (!is_heard(link)) continue;
    out = std::max(out, one.returned_at + (can_serve(one, now) ? session_gap_max : replica_start_time));
  }
  return out;
}

instant source_choice::next_deadline() const noexcept { return std::min(next_change_at_, switch_at_); }

}  // namespace muster::grid::services::agents
