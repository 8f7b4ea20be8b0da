#include "sim/peers/ledger.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "sim/digest.hpp"

namespace muster::sim::peers {

std::uint64_t hash_of_registration(const gossip::registration& registration) {
  digest hasher;
  for (const auto text : {registration.key.view(), registration.entry.path.view(), registration.entry.type.view()}) {
    hasher.add(std::uint64_t{text.size()});
    hasher.add(text);
  }
  hasher.add(registration.entry.incarnation);
  return hasher.value();
}

std::string ledger::record(const gossip::origin_id& origin, gossip::version number,
                           const gossip::registration& registration, bool removes) {
  origin_history& history = histories_[origin];
  if (number.value() != history.versions.size()) {
    return fmt::format("{} jumps to version {} from version {}", origin, number, history.versions.size() - 1);
  }
  summary next = history.versions.back();
  next.sum += removes ? 0 - hash_of_registration(registration) : hash_of_registration(registration);
  next.count += removes ? 0 - std::uint64_t{1} : 1;
  history.versions.push_back(next);
  if (!removes) history.added[registration].push_back(number);
  return {};
}

gossip::version ledger::latest(const gossip::origin_id& origin) const {
  const auto found = histories_.find(origin);
  return gossip::version{found == histories_.end() ? 0 : found->second.versions.size() - 1};
}

ledger::summary ledger::at(const gossip::origin_id& origin, gossip::version number) const {
  const auto found = histories_.find(origin);
  return found == histories_.end() ? summary{} : found->second.versions.at(number.value());
}

bool ledger::ever_registered(const gossip::origin_id& origin, const gossip::registration& registration) const {
  const auto found = histories_.find(origin);
  return found != histories_.end() && found->second.added.contains(registration);
}

bool ledger::added_between(const gossip::origin_id& origin, const gossip::registration& registration,
                           gossip::version after, gossip::version until) const {
  const auto found = histories_.find(origin);
  if (found == histories_.end()) return false;
  const auto added = found->second.added.find(registration);
  if (added == found->second.added.end()) return false;
  const auto next = std::ranges::upper_bound(added->second, after);
  return next != added->second.end() && *next <= until;
}

std::optional<instant> ledger::gone_since(const gossip::origin_id& origin) const {
  const auto found = gone_since_.find(origin);
  return found == gone_since_.end() ? std::nullopt : std::optional{found->second};
}

}  // namespace muster::sim::peers
