#include "muster/cluster/core/initial_sync.hpp"

#include <algorithm>
#include <chrono>

#include "muster/base/format.hpp"
#include "muster/membership/seed_wait.hpp"

namespace muster::cluster {
namespace {

/// How long to wait for the other seeds after the first has answered. It is also the interval between greetings to a
/// member whose registrations are still missing.
constexpr duration round_interval = std::chrono::milliseconds{200};
constexpr duration first_calls_time = std::chrono::milliseconds{500};
constexpr int transfer_factor = 5;
/// Limits how many members with missing registrations are greeted again in one round. If there are many such members,
/// the cause is usually overload and not message loss. Greeting them all would add to that load.
constexpr std::size_t greetings_per_round_max = 8;

/// Sends a gossip greeting to at most `greetings_per_round_max` members. Consecutive rounds rotate through `members`.
void greet_some(const auto& members, std::size_t round, gossip::replicator& registrations) {
  const std::size_t stride = (members.size() + greetings_per_round_max - 1) / greetings_per_round_max;
  std::size_t position = 0;
  for (const auto& [member, version] : members) {
    if (position++ % stride == round % stride) registrations.greet(member);
  }
}

}  // namespace

initial_sync::initial_sync(const options& settings, std::string_view own_address, instant now)
    : timeout_{settings.gather_timeout},
      greetings_left_{settings.gossip.push_peers_max + 1},
      first_calls_end_{now + first_calls_time},
      seed_wait_end_{membership::seed_wait{settings.may_be_seed, now}.end()},
      seeds_{settings.seeds} {
  drop_seed(own_address);
}

void initial_sync::handle_answer(std::string_view address, instant seed_wait_end) {
  seed_wait_end_ = seed_wait_end;
  drop_seed(address);
}

void initial_sync::drop_seed(std::string_view address) {
  if (seeds_.empty()) return;
  // An address is a colon-separated list of endpoints, whereas a seed is one endpoint. So drop each seed that occurs in
  // the list.
  const std::string endpoints = fmt::format(":{}:", address);
  std::erase_if(seeds_, [&](const std::string& seed) { return endpoints.contains(':' + seed + ':'); });
}

void initial_sync::handle_joined(instant now) {
  if (stage_ != stage::joining) return;
  stage_ = stage::awaits_seeds;
  joined_at_ = now;
  next_round_ = now + round_interval;
}

void initial_sync::handle_reachable(const gossip::origin_id& member) {
  if (is_done() || greetings_left_ == 0) return;
  members_.try_emplace(member);
  if (--greetings_left_ == 0) members_.clear();
}

void initial_sync::handle_greeting(const gossip::origin_id& member, gossip::version version) {
  // Wait only for the first version that a member reports. Otherwise the wait for a member that keeps registering would
  // never end.
  if (const auto found = members_.find(member); found != members_.end() && !found->second) found->second = version;
}

bool initial_sync::advance(gossip::replicator& registrations, instant now) {
  if (stage_ == stage::joining || is_done()) return false;
  std::erase_if(members_, [&](const auto& member) {
    if (!member.second) return false;
    const auto stored = registrations.status_of(member.first.node);
    return (stored ? stored->version : gossip::version{0}) >= *member.second;
  });
  if (now >= next_round_) seeds_.clear();
  stage_ = now >= seed_wait_end_ && seeds_.empty() ? stage::awaits_members : stage::awaits_seeds;
  if (stage_ == stage::awaits_members && !must_wait(registrations, now)) {
    stage_ = stage::done;
    next_round_ = instant_never;
    return true;
  }
  if (now >= next_round_) {
    next_round_ = now + round_interval;
    greet_some(members_, static_cast<std::size_t>((now - joined_at_) / round_interval), registrations);
  }
  if (seeds_.empty() && now < seed_wait_end_) next_round_ = std::min(next_round_, seed_wait_end_);
  return false;
}

bool initial_sync::must_wait(const gossip::replicator& registrations, instant now) const {
  const bool is_receiving = registrations.has_slices() ||
                            std::ranges::any_of(members_, [](const auto& member) { return member.second.has_value(); });
  if (is_receiving) return (now - joined_at_) / transfer_factor < timeout_;
  return (!members_.empty() || greetings_left_ == 0) && now - joined_at_ < timeout_;
}

std::vector<std::string> initial_sync::awaited_names() const {
  std::vector<std::string> names;
  names.reserve(members_.size());
  for (const auto& [member, version] : members_) names.emplace_back(member.node.view());
  return names;
}

}  // namespace muster::cluster
