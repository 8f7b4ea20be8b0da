#include "muster/grid/node/protocol/histories.hpp"

#include <utility>

namespace muster::grid::node::protocol {

std::vector<term_start> terms_of(const lineage::history& history) {
  std::vector<term_start> out;
  for (const auto& [term, first] : history.terms.steps()) {
    out.push_back(
        {term.number, term.id, first.value(), term.is_begun_by_copy(), /*is_replicated=*/history.replicated >= first});
  }
  return out;
}

lineage::history to_history(const uuid& database, const known_history& known) {
  lineage::history out;
  std::vector<lineage::lineage_step> steps;
  for (const auto& term : known.terms) {
    steps.push_back({{term.number, term.id}, lineage::serial{term.first_serial}});
    if (term.is_replicated) out.replicated = steps.back().first;
  }
  auto terms = lineage::lineage::from_steps(std::move(steps));
  if (!terms || terms->empty()) return {};
  out.database = database;
  out.terms = *std::move(terms);
  out.last = lineage::serial{known.serial};
  return out;
}

}  // namespace muster::grid::node::protocol
