#include "muster/grid/replication/states/deposed.hpp"

#include <utility>

#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

void deposed::handle_tick(instant now) {
  if (search_.round().is_over(now)) {
    search_.round().cancel();
    auto others = search_.round().descriptions();
    // Resume as master only while no write is in progress. Otherwise the state change would wait for that write, and
    // the search results could be stale by then.
    if (cause_.has_successor && shared_.is_store_idle() &&
        is_role_vacant(shared_.describe_self(), shared_.journal.meta(), others, shared_.options)) {
      leave(to::starting{.as = to::starting::cause::vacancy, .others = std::move(others)});
    }
  }
  if (now >= search_.due()) search_.begin(now);
}

void deposed::handle_message(peer_id from, message& received, instant now) {
  if (const auto* answer = std::get_if<description>(&received)) search_.round().handle_description(from, *answer, now);
  role_state::handle_message(from, received, now);
}

void deposed::observe(const self_description& other, instant now) {
  const auto found = search_.observe(other, now);
  if (!found) return;
  // Update the reported reason for stepping down: the operator may have chosen another master meanwhile, which makes
  // the old advice wrong.
  if (found->becomes_slave || (found->has_successor && is_serving_master(other))) cause_.reason = found->reason;
  if (!found->becomes_slave) return;
  shipper_.end_term(refusal::not_master, found->reason);
  leave(to::starting{});
}

}  // namespace muster::grid::replication
