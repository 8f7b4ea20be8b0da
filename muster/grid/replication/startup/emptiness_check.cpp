#include "muster/grid/replication/startup/emptiness_check.hpp"

namespace muster::replication {

void emptiness_check::observe(const self_description& other, instant now) {
  // That replica may be emptied too. But only a list of locators can make sure that it is not just down.
  const bool can_ask_again = !options_.locators.empty();
  if (other.history.has_database()) {
    if (has_data_until_.size() >= options_.known_replicas_max) has_data_until_.clear();
    has_data_until_[other.name] = can_ask_again ? now + 2 * answer_lifetime() : instant_never;
  } else if (can_ask_again && has_data_until_.erase(other.name) != 0) {
    forget_answers();
  }
}

std::optional<std::string> emptiness_check::replica_with_data(instant now) const {
  for (const auto& [name, until] : has_data_until_) {
    if (now < until) return name;
  }
  return std::nullopt;
}

std::vector<std::string> emptiness_check::silent_locators(instant now) const {
  auto out = options_.locators;
  std::erase_if(out, [&](const std::string& locator) {
    const auto found = answered_at_.find(locator);
    return found != answered_at_.end() && now - found->second <= answer_lifetime();
  });
  return out;
}

}  // namespace muster::replication
