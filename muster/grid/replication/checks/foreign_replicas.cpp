#include "muster/grid/replication/checks/foreign_replicas.hpp"

#include <algorithm>
#include <tuple>

#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {
namespace {

/// Whether the grid with the history `own` is further ahead than the other grid. If two new grids are configured with
/// each other's addresses, this ensures that at most one of them joins the other.
bool is_more_established(const history& own, const history& other) {
  const auto rank = [](const history& of) { return std::tuple{of.last, of.terms.current().number, of.replicated}; };
  return rank(own) > rank(other);
}

}  // namespace

answer_verdict judge_answer(const self_description& asker, const self_description& sender, const address_origin& way,
                            bool keeps_role) {
  const bool is_other_grid =
      sender.history.has_database() ? sender.history.database != asker.history.database : sender.role == role::master;
  if (!asker.history.has_database() || !is_other_grid) return answer_verdict::counts;
  // When an operator has requested a copy, accept another database at a configured address, because the operator may
  // have replaced that database on purpose.
  if (way.is_configured && asker.phase == phase::copying) return answer_verdict::counts;
  // Keep the address of a replica that has lost its disk: searches must keep reaching it until it has rejoined.
  if (keeps_role && is_newly_bootstrapped(sender.history)) {
    if (std::ranges::count(way.recorded, sender.name, &replica_info::name) != 0) return answer_verdict::ignored;
    const bool is_listed = way.is_configured && way.is_listed && sender.name != asker.name;
    // The address of a forgotten server may have been given to any machine, so only that server is taken back.
    const bool is_reused =
        way.recorded.empty() && !way.forgotten.empty() && std::ranges::count(way.forgotten, sender.name) == 0;
    if (is_listed && !is_reused && is_more_established(asker.history, sender.history)) return answer_verdict::invited;
  }
  if (way.is_configured && way.recorded.empty()) return answer_verdict::counts;
  // A sender without a database has only just started, so it is too early to say that it belongs to another grid.
  return sender.history.has_database() ? answer_verdict::foreign : answer_verdict::ignored;
}

}  // namespace muster::grid::replication
