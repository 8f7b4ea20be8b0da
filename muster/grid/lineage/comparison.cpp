#include "muster/grid/lineage/comparison.hpp"

#include <algorithm>
#include <span>

namespace muster::grid::lineage {
namespace {

using steps = std::span<const lineage_step>;

bool are_of_copies(steps terms) noexcept {
  return !terms.empty() && std::ranges::all_of(terms, &term::is_begun_by_copy, &lineage_step::term);
}

bool has_decision(steps terms) noexcept {
  return std::ranges::any_of(terms,
                             [](const lineage_step& step) { return step.term.origin() == term_origin::decision; });
}

/// Whether `other` has a term that began by an operator's decision, such as a forced promotion, and that `own` has
/// never had. A term without changes is removed when the next term begins, so a term that `own` may have removed in
/// this way does not count.
bool overrules(const history& other, const history& own) noexcept {
  auto terms = terms_apart(other, own);
  const auto own_terms = terms_apart(own, other);
  const bool may_be_replaced = !terms.empty() && !own_terms.empty() && own_terms.front().first == terms.front().first &&
                               own_terms.front().term.number > terms.front().term.number;
  return has_decision(may_be_replaced ? terms.subspan(1) : terms);
}

/// Returns the serial just before `terms` begin, but at most `last`.
serial last_before(steps terms, serial last) noexcept {
  return terms.empty() ? last : std::min(last, serial{terms.front().first.value() - 1});
}

relation relation_of(const history& own, const history& other) noexcept {
  const term own_term = own.terms.current();
  const term other_term = other.terms.current();
  if (other_term.number < own_term.number) return relation::predecessor;
  if (other_term.number > own_term.number) return relation::successor;
  if (other_term != own_term) return relation::rival;
  if (other.last == own.last) return relation::same;
  return other.last < own.last ? relation::behind : relation::ahead;
}

bool is_copy_of(const history& copy, const history& original) noexcept {
  if (!are_of_copies(terms_apart(copy, original))) return false;
  return !are_of_copies(terms_apart(original, copy)) ||
         (has_replicated_apart(original, copy) && !has_replicated_apart(copy, original));
}

lag_cause lag_cause_of(const history& own, const history& other, const comparison& found) noexcept {
  const auto own_terms = terms_apart(own, other);
  const auto other_terms = terms_apart(other, own);
  const bool is_lone_copy = are_of_copies(own_terms) && !has_replicated_apart(own, other);
  const serial needed = is_lone_copy ? last_before(own_terms, own.last) : own.last;
  if (needed <= found.fork) return lag_cause::none;
  if (other_terms.empty() || needed <= last_before(other_terms, last_before(own_terms, needed))) return lag_cause::lag;
  if (found.overrules) return lag_cause::given_up;
  if (are_of_copies(other_terms)) return lag_cause::by_copy;
  const bool is_failover = other_terms.front().term.origin() == term_origin::failover;
  // Count the other history as merely lagging if an operator or an arbiter has decided against it, because its replica
  // must then copy this history.
  if (found.relation == relation::predecessor && (is_failover || has_decision(own_terms))) return lag_cause::lag;
  return is_failover ? lag_cause::given_up : lag_cause::by_promotion;
}

}  // namespace

comparison compare(const history& own, const history& other) noexcept {
  if (!own.has_database() || other.database != own.database) return {};

  comparison out{
      .relation = relation_of(own, other), .fork = fork_point(own, other), .overrules = overrules(other, own)};
  if (is_copy_of(other, own)) out.copy = copy_side::other;
  if (is_copy_of(own, other)) out.copy = copy_side::own;
  out.lag_cause = lag_cause_of(own, other, out);
  // If each history has a forced term that the other lacks, only the history with the higher last term overrules. The
  // other one's forced term may be the older decision.
  if (out.overrules && out.relation != relation::successor && overrules(own, other)) {
    out.overrules = false;
    if (out.lag_cause == lag_cause::given_up) out.lag_cause = lag_cause::by_promotion;
  }
  return out;
}

bool has_replicated_apart(const history& own, const history& other) noexcept {
  const auto apart = terms_apart(own, other);
  return !apart.empty() && own.replicated >= apart.front().first;
}

}  // namespace muster::grid::lineage
