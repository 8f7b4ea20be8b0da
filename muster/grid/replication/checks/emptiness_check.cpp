#include "muster/grid/replication/checks/emptiness_check.hpp"

#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

void emptiness_check::observe(const self_description& other, instant now) {
  if (other.history.has_database()) {
    if (has_data_until_.size() >= options_.known_replicas_max) has_data_until_.clear();
    has_data_until_[other.name] = now + 2 * answer_lifetime();
  } else if (can_ask_again() && has_data_until_.erase(other.name) != 0) {
    forget_answers();
  }
  const bool has_withdrawn = other.name == candidate_ && other.role == role::slave;
  if (has_withdrawn) candidate_until_ = instant::min();
}

bool emptiness_check::grant_answer(const self_description& asker, instant now) {
  if (!options_.can_bootstrap || !is_starting_master(asker) || asker.history.has_database()) return true;
  if (other_candidate(now).value_or(asker.name) != asker.name) return false;
  candidate_ = asker.name;
  candidate_until_ = now + 2 * answer_lifetime();
  return true;
}

std::optional<std::string> emptiness_check::other_candidate(instant now) const {
  return now < candidate_until_ ? std::optional{candidate_} : std::nullopt;
}

void emptiness_check::handle_locator_answer(const std::string& locator, instant now) {
  std::erase_if(answered_at_, [&](const auto& entry) { return now - entry.second > answer_lifetime(); });
  answered_at_[locator] = now;
}

std::optional<std::string> emptiness_check::replica_with_data(instant now) const {
  for (const auto& [name, until] : has_data_until_) {
    if (now < until || !can_ask_again()) return name;
  }
  return std::nullopt;
}

std::vector<std::string> emptiness_check::silent_locators(instant now) const {
  auto out = contacts_.locators();
  std::erase_if(out, [&](const std::string& locator) {
    const auto found = answered_at_.find(locator);
    return found != answered_at_.end() && now - found->second <= answer_lifetime();
  });
  return out;
}

}  // namespace muster::grid::replication
