#include "muster/membership/seed_tracker.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "muster/membership/jitter.hpp"

namespace muster::membership {
namespace {

constexpr duration hello_lifetime = std::chrono::seconds{30};
constexpr std::size_t pending_hellos_max = 256;

std::uint64_t key_of_text(std::string_view text) { return identity_key(text, incarnation{0}); }

}  // namespace

seed_tracker::seed_tracker(const options& options, const member_table& table, prng& random, instant now)
    : options_{options},
      table_{table},
      random_{random},
      join_retry_{.delay = options_.join_retry_min},
      silent_seeds_{.awaited_until = now + options_.silent_seed_timeout},
      seed_wait_{options_.may_be_seed, now} {
  for (const auto& address : options_.seeds) {
    const bool is_duplicate = std::ranges::contains(seeds_, address, &seed::address);
    if (is_duplicate) continue;
    const auto& configured = options_.configured_seeds;
    seeds_.push_back({.address = address,
                      .is_self = address == options_.address,
                      .is_configured = !configured || std::ranges::contains(*configured, address)});
    if (seeds_.back().is_configured) lost_seeds_.add(address);
  }
}

seed_tracker::join_round seed_tracker::next_join_round(instant now) {
  next_join_ = instant_never;
  const bool is_first_round = join_retry_.rounds++ == 0;
  join_round round;
  if (!options_.invited_by.empty()) {
    round.addresses.push_back(options_.invited_by);
    if (is_first_round) {  // contact only the member that told us to rejoin
      next_join_ = now + join_retry_.delay;
      return round;
    }
  }
  bool has_asked_seed = false;
  bool may_start_cluster = seeds_.empty();
  for (const seed& seed : seeds_) {
    may_start_cluster = may_start_cluster || seed.is_self || seed.leads_to_self;
    if (seed.is_self) continue;
    round.addresses.push_back(seed.address);
    has_asked_seed = true;
  }
  // If this process is itself a seed, it may be the first process of the cluster. So after one round without an answer
  // it counts as joined, and finds the other seeds later. But it waits for a seed that has accepted the connection,
  // because that seed may only be paused.
  const bool has_silent_seed = !silent_seeds_.addresses.empty() && now < silent_seeds_.awaited_until;
  const bool awaits_seed = may_start_cluster && (has_silent_seed || !may_form_cluster_);
  round.starts_cluster = has_asked_seed ? may_start_cluster && !is_first_round && !awaits_seed : may_form_cluster_;
  if (round.starts_cluster) return round;
  next_join_ = now + jittered(random_, join_retry_.delay);
  if (!awaits_seed) join_retry_.delay = std::min(options_.join_retry_max, 2 * join_retry_.delay);
  return round;
}

void seed_tracker::handle_connection_accepted(std::string_view address, instant now) {
  if (now < silent_seeds_.awaited_until) silent_seeds_.addresses.emplace(address);
}

bool seed_tracker::add_hello(std::uint64_t sequence, hello_purpose purpose, const std::string& address, instant now) {
  std::erase_if(pending_hellos_, [&](const auto& entry) { return entry.second.asked_at + hello_lifetime <= now; });
  if (pending_hellos_.size() >= pending_hellos_max) return false;
  pending_hellos_.emplace(
      sequence,
      pending_hello{.purpose = purpose, .address = address, .asked_at = now, .was_alone = table_.size() == 1});
  return true;
}

const seed_tracker::pending_hello* seed_tracker::find_hello(std::uint64_t sequence) const {
  const auto found = pending_hellos_.find(sequence);
  return found == pending_hellos_.end() ? nullptr : &found->second;
}

void seed_tracker::handle_answer(const pending_hello& pending, std::string_view member_address) {
  lost_seeds_.handle_answer(pending.address, member_address);
}

void seed_tracker::handle_refused(const refused& answer) {
  const auto pending = pending_hellos_.extract(answer.sequence);
  if (!pending) return;
  lost_seeds_.handle_answer(pending.mapped().address, /*member_address=*/{});
  silent_seeds_.addresses.erase(pending.mapped().address);
  silent_seeds_.addresses.erase(std::string{answer.sender.address});
}

void seed_tracker::handle_own_hello(std::uint64_t sequence) {
  const pending_hello* const pending = find_hello(sequence);
  if (pending == nullptr) return;
  silent_seeds_.addresses.erase(pending->address);
  lost_seeds_.handle_own_hello(pending->address);
  for (seed& seed : seeds_) seed.leads_to_self = seed.leads_to_self || seed.address == pending->address;
}

std::set<std::string> seed_tracker::contacted_non_members() const {
  std::set<std::string> called;
  for (const auto& [sequence, pending] : pending_hellos_) {
    if (table_.find_address(pending.address) == member_table::none) called.insert(pending.address);
  }
  return called;
}

void seed_tracker::expire_hellos_to(std::string_view address, instant now) {
  std::erase_if(pending_hellos_, [&](const auto& entry) {
    return entry.second.address == address && entry.second.asked_at + lost_seeds::call_lifetime <= now;
  });
}

void seed_tracker::schedule_heal(instant now) { next_heal_ = now + jittered(random_, options_.heal_interval); }

void seed_tracker::add_former_member(const member_ptr& member) {
  if (former_members_.size() < options_.former_addresses_max) {
    former_members_.push_back(member);
  } else {
    former_members_[random_.below(former_members_.size())] = member;
  }
}

std::optional<seed_tracker::heal_target> seed_tracker::pick_former_member() {
  while (!former_members_.empty()) {
    std::swap(former_members_[random_.below(former_members_.size())], former_members_.back());
    const member& former = *former_members_.back();
    if (!former.address.empty() && table_.find_address(former.address) == member_table::none) {
      return heal_target{former.address, search_for(&former)};
    }
    former_members_.pop_back();  // the former member has no address, or a current member has taken it
  }
  return std::nullopt;
}

std::optional<seed_tracker::heal_target> seed_tracker::pick_seed() {
  if (seeds_.empty()) return std::nullopt;
  const seed& seed = seeds_[random_.below(seeds_.size())];
  if (seed.is_self || table_.find_address(seed.address) != member_table::none) return std::nullopt;
  return heal_target{seed.address, seed.is_configured ? std::nullopt : std::optional{search_for(/*lost=*/nullptr)}};
}

search seed_tracker::search_for(const member* lost) const {
  search out;
  if (lost != nullptr) out = {.lost_key = lost->key, .lost_name = key_of_text(lost->name)};
  for (const seed& seed : seeds_) {
    if (seed.is_configured) out.seeds.push_back(key_of_text(seed.address));
  }
  return out;
}

bool seed_tracker::is_related(const header& from, const search& sought, const departed& departed_members) const {
  const member& self = *table_.at(member_table::self).member;
  // Check whether this process is the member that the sender seeks. Compare the name too, because a rejoin changes the
  // incarnation. But ignore the name if this process has just started, because it may then have the same name by
  // coincidence.
  bool shares_past =
      sought.lost_key == self.key || (!options_.has_just_started && sought.lost_name == key_of_text(self.name));
  const std::uint64_t caller_key = identity_key(from.name, from.incarnation);
  const auto compare = [&](const member& known) {
    shares_past = shares_past || known.key == sought.lost_key || known.key == caller_key;
  };
  table_.for_each([&](member_table::slot index) { compare(*table_.at(index).member); });
  departed_members.for_each([&](const departed::record& record) { compare(*record.member); });
  for (const member_ptr& former : former_members_) compare(*former);
  return shares_past || std::ranges::any_of(seeds_, [&](const seed& seed) {
           return seed.is_configured && std::ranges::contains(sought.seeds, key_of_text(seed.address));
         });
}

}  // namespace muster::membership
