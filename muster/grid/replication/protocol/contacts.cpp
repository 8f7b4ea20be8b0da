#include "muster/grid/replication/protocol/contacts.hpp"

#include <algorithm>
#include <utility>

namespace muster::replication {

contact_book::contact_book(std::vector<std::string> configured)
    : locators_{std::move(configured)}, awaits_locators_{!locators_.empty()} {}

void contact_book::handle_locators(std::vector<std::string> addresses, std::uint64_t round) {
  // Ignore an older search round. Rounds overlap, and a slow one must not bring back a host name's old addresses.
  if (!awaits_locators_ || round < locators_round_) return;
  locators_round_ = round;
  locators_ = std::move(addresses);
  std::erase_if(rejections_, [this](const contact& old) {
    return old.known_as == contact::kind::locator && std::ranges::count(locators_, old.peer) == 0;
  });
}

void contact_book::handle_contact(const contact& latest, std::uint64_t round) {
  constexpr std::size_t rejections_max = 1024;
  // Ignore results from an older search round. Such a round is cut short when the next one begins, so its "not reached"
  // means little and must not erase a newer rejection.
  if (round < rejections_round_) return;
  if (latest.outcome == reach::rejected) rejections_round_ = round;
  std::erase_if(rejections_,
                [&](const contact& old) { return old.known_as == latest.known_as && old.peer == latest.peer; });
  if (latest.outcome == reach::rejected) rejections_.push_back(latest);
  if (rejections_.size() > rejections_max) rejections_.erase(rejections_.begin());
}

result<void> contact_book::check_locators() const {
  for (const auto& [known_as, address, outcome, cause] : rejections_) {
    if (known_as != contact::kind::locator) continue;
    return fail(errc::conflict,
                "a replica runs at `{}` and may have data, but the connection to it was rejected ({}); correct the "
                "certificates, or use --force if you are sure that it has no data",
                address, cause);
  }
  return {};
}

result<void> contact_book::check_replicas(const std::vector<replica_info>& known,
                                          const std::vector<self_description>& answers) const {
  for (const auto& [known_as, name, outcome, cause] : rejections_) {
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

}  // namespace muster::replication
