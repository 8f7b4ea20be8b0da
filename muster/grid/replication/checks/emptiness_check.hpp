#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/contacts.hpp"

namespace muster::grid::replication {

/// Collects the evidence that all replicas are empty, which an empty replica needs before it creates a grid. Silence is
/// no evidence, so the replica at each of `contact_table::locators` must have answered.
class emptiness_check {
 public:
  emptiness_check(const options& settings, const contact_table& contacts) noexcept
      : options_{settings}, contacts_{contacts} {}

  /// Called whenever another replica describes itself.
  void observe(const self_description& other, instant now);
  /// Whether this empty replica may answer the question of `asker`. It answers only one candidate for a bootstrap at a
  /// time, because two candidates that are not in the locator cannot see each other.
  [[nodiscard]] bool grant_answer(const self_description& asker, instant now);
  /// The candidate that this replica has recently told that it is empty, and that may be creating a grid.
  [[nodiscard]] std::optional<std::string> other_candidate(instant now) const;
  /// Records that the replica at this address has answered, or that the address is this replica's own.
  void handle_locator_answer(const std::string& locator, instant now);
  /// Discards the answers received so far, because replicas that were empty then may have data by now.
  void forget_answers() noexcept { answered_at_.clear(); }

  /// The name of a replica that has recently reported that it has a database, if any.
  [[nodiscard]] std::optional<std::string> replica_with_data(instant now) const;
  /// The locator addresses that have not answered recently.
  [[nodiscard]] std::vector<std::string> silent_locators(instant now) const;

 private:
  /// Whether a replica's report that it has data may expire, in case that replica is wiped later. This is safe only if
  /// locators are configured, because each of them must answer again. Otherwise a replica with data that is merely down
  /// would be overlooked.
  [[nodiscard]] bool can_ask_again() const noexcept { return !contacts_.locators().empty(); }
  [[nodiscard]] duration answer_lifetime() const { return 2 * (options_.search_timeout + options_.retry_delay_max); }

  const options& options_;
  const contact_table& contacts_;
  std::map<std::string, instant> answered_at_;     ///< the time of each locator's last answer
  std::map<std::string, instant> has_data_until_;  ///< by replica name: until when it counts as having data
  std::string candidate_;
  instant candidate_until_{instant::min()};
};

}  // namespace muster::grid::replication
