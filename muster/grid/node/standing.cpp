#include "muster/grid/node/standing.hpp"

#include <algorithm>
#include <span>

namespace muster::grid_node {

using node_protocol::term_start;

standing standing_of(const node_protocol::replica_status& replica, const node_protocol::known_history& known) {
  if (replica.terms.empty() || known.terms.empty()) return standing::current;
  const auto [own_mismatch, known_mismatch] =
      std::ranges::mismatch(replica.terms, known.terms, {}, &term_start::id, &term_start::id);
  const std::span own_terms{own_mismatch, replica.terms.end()};
  const std::span known_terms{known_mismatch, known.terms.end()};
  if (!std::ranges::all_of(own_terms, &term_start::is_begun_by_copy)) return standing::current;

  // What a copy has taken alone counts against no other replica.
  const auto is_of_lone_copy = [](const term_start& one) { return one.is_begun_by_copy && !one.is_replicated; };
  const auto last_shared = known_terms.empty() ? known.serial : known_terms.front().first_serial - 1;
  const auto needed =
      std::ranges::all_of(known_terms, is_of_lone_copy) ? std::min(known.serial, last_shared) : known.serial;
  if (!own_terms.empty() && needed > std::min(last_shared, own_terms.front().first_serial - 1)) {
    return standing::diverged;
  }
  return needed > std::min(last_shared, replica.log_position.serial) ? standing::behind : standing::current;
}

std::uint64_t chosen_term_of(const node_protocol::replica_status& replica) {
  const auto found = std::find_if_not(replica.terms.rbegin(), replica.terms.rend(),
                                      [](const term_start& one) { return one.is_begun_by_copy; });
  return found == replica.terms.rend() ? replica.log_position.term : found->number;
}

}  // namespace muster::grid_node
