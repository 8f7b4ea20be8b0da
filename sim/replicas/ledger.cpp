#include "sim/replicas/ledger.hpp"

#include <vector>

#include <fmt/format.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/change.hpp"
#include "sim/digest.hpp"

namespace muster::sim::replicas {

ledger::record* ledger::find(const position& key) {
  const auto found = records_.find(key);
  return found == records_.end() ? nullptr : &found->second;
}

const ledger::record* ledger::find(const position& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? nullptr : &found->second;
}

std::string ledger::add(node_index writer, const grid::lineage::history& history, std::uint64_t number,
                        const grid::replication::shared_bytes& change, instant now) {
  const position key = position_of(history, number);
  if (!claim_term(key.term, writer)) {
    return fmt::format("is the first to write change {}, but another machine is the master of that term", number);
  }
  record new_record;
  new_record.durable_at = now;
  new_record.change = change;
  if (number > 1) {
    const record* previous = find(position_of(history, number - 1));
    if (previous == nullptr) return fmt::format("change {} follows a change that no machine ever held", number);
    new_record.state = previous->state;
  }
  const auto decoded = grid::catalog::decode(change.view());
  if (!decoded) return fmt::format("change {} cannot be read: {}", number, decoded.error().message);
  std::vector<grid::catalog::row> rows;
  if (auto applied = grid::catalog::apply(new_record.state, *decoded, number, rows); !applied) {
    return fmt::format("change {} was committed but cannot be applied: {}", number, applied.error().message);
  }
  change_digests_.insert(digest_of(change.view()));
  records_.emplace(key, std::move(new_record));
  return {};
}

bool ledger::claim_term(const uuid& term, node_index master) {
  return masters_.emplace(term, master).first->second == master;
}

bool ledger::holds_change(byte_view change) const { return change_digests_.contains(digest_of(change)); }

}  // namespace muster::sim::replicas
