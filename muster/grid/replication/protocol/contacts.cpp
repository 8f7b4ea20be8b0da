#include "muster/grid/replication/protocol/contacts.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {

contact_table::contact_table(std::vector<std::string> configured)
    : locators_{std::move(configured)}, awaits_locators_{!locators_.empty()} {}

void contact_table::handle_locators(std::vector<std::string> addresses, std::uint64_t round) {
  // Ignore an older search round. Rounds overlap, and a slow one must not bring back a host name's old addresses.
  if (!awaits_locators_ || round < locators_round_) return;
  locators_round_ = round;
  locators_ = std::move(addresses);
  std::erase_if(blockers_, [this](const contact& old) {
    return old.known_as == contact::kind::locator && std::ranges::count(locators_, old.peer) == 0;
  });
}

void contact_table::handle_contact(const contact& latest, std::uint64_t round) {
  constexpr std::size_t blockers_max = 1024;
  // Ignore results from an older search round. Such a round is cut short when the next one begins, so its "not reached"
  // means little and must not erase a newer rejection.
  if (round < blockers_round_) return;
  const bool is_blocker = latest.outcome == reach::rejected || latest.outcome == reach::forwarded;
  if (is_blocker) blockers_round_ = round;
  std::erase_if(blockers_,
                [&](const contact& old) { return old.known_as == latest.known_as && old.peer == latest.peer; });
  if (is_blocker) blockers_.push_back(latest);
  if (blockers_.size() > blockers_max) blockers_.erase(blockers_.begin());
}

result<void> contact_table::check_locators() const {
  for (const auto& [known_as, address, outcome, cause] : blockers_) {
    if (known_as != contact::kind::locator || outcome != reach::rejected) continue;
    return fail(errc::conflict,
                "a replica runs at `{}` and may have data, but the connection to it was rejected ({}); correct the "
                "certificates, or use --force if you are sure that it has no data",
                address, cause);
  }
  return {};
}

result<void> contact_table::check_not_forwarded() const {
  const auto found = std::ranges::find(blockers_, reach::forwarded, &contact::outcome);
  if (found == blockers_.end()) return {};
  return fail(
      errc::conflict,
      "`{}` leads to a server agent that does not have that address, so further servers may be behind it; list "
      "each server agent's own address in --join, and give each one behind NAT its public address with --advertise; "
      "only if that address is a load balancer, run `muster bootstrap --force` on exactly one server agent",
      found->peer);
}

result<void> contact_table::check_replicas(const std::vector<replica_info>& known,
                                           const std::vector<self_description>& answers) const {
  for (const auto& [known_as, name, outcome, cause] : blockers_) {
    const bool is_known =
        known_as == contact::kind::replica && std::ranges::count(known, name, &replica_info::name) != 0;
    if (!is_known || std::ranges::count(answers, name, &self_description::name) != 0) continue;
    return fail(errc::conflict,
                "replica '{}' runs and may have newer data, but the connection to it was rejected ({}); correct the "
                "certificates, or discard its newer changes with --force",
                name, cause);
  }
  return {};
}

}  // namespace muster::grid::replication
