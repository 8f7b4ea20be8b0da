// Three jobs take time in proportion to the number of a node's registrations: dropping them, installing a snapshot, and
// moving this node's registrations to a new incarnation. They run in bounded steps (*slices*), so that the caller can
// handle other inputs in between.

#include <algorithm>
#include <limits>
#include <utility>

#include "muster/gossip/replicator_state.hpp"

namespace muster::gossip {

std::size_t replicator::state::slice_size() const noexcept {
  return options_.slice_registrations_max != 0 ? options_.slice_registrations_max
                                               : std::numeric_limits<std::size_t>::max();
}

origin_record* replicator::state::find_retired(const origin_id& origin) const {
  const auto found = std::ranges::find(table_.retired(), origin, &origin_record::id);
  return found != table_.retired().end() ? *found : nullptr;
}

void replicator::state::drop_some(origin_record& retired, std::size_t count_max) {
  if (!is_self(retired.id.node)) return (void)table_.drop_retired(retired, count_max);
  std::vector<registration> moving;
  table_.drop_retired(retired, count_max, &moving);
  // These registrations have counted towards the limits all along, so none of them is rejected now.
  for (registration& moved : moving) apply_own({std::move(moved), /*removes=*/false});
}

void replicator::state::finish_drop(const origin_id& origin) {
  if (origin_record* const retired = find_retired(origin)) drop_some(*retired, retired->stored.count);
}

void replicator::state::install_some(const node_id& node, instant now) {
  origin_record& record = *table_.find(node);
  const auto outcome = table_.continue_install(record, slice_size());
  if (!outcome) return;
  const auto [source, asks_for_later_operations] = installations_.extract(node).mapped();
  ++counters_.full_copies_installed;
  report_outcome(source, record, *outcome, now);
  if (!asks_for_later_operations) return;
  request_deadlines_.erase(node);
  request_operations(source, record.id, record.current.version, now);
}

void replicator::state::do_slice(instant now) {
  if (!table_.retired().empty()) {
    drop_some(*table_.retired().front(), slice_size());
  } else if (!installations_.empty()) {
    install_some(node_id{installations_.begin()->first}, now);
  }
}

}  // namespace muster::gossip
