#include "muster/gossip/operation_log.hpp"

#include <algorithm>
#include <utility>

namespace muster::gossip {

std::size_t operation_log::bytes_of(const operation& operation) noexcept {
  // Estimate the memory for the worst case, in which the operation shares none of its strings with other operations or
  // registrations.
  return sizeof(record) + operation.registration.key.size() + operation.registration.entry.path.size() +
         operation.registration.entry.type.size();
}

operation_log::position operation_log::append(operation operation, const summary& after, position previous) {
  bytes_ += bytes_of(operation);
  records_.push_back({std::move(operation), after, previous});
  const position new_position = first_ + records_.size() - 1;
  while (!records_.empty() && (records_.size() > operations_max_ || bytes_ > bytes_max_)) {
    bytes_ -= bytes_of(records_.front().operation);
    records_.pop_front();
    ++first_;
  }
  return new_position;
}

std::optional<std::vector<const operation_log::record*>> operation_log::since(position last, version base) const {
  std::vector<const record*> out;
  while (last >= first_ && last < first_ + records_.size()) {
    const record& entry = records_[last - first_];
    if (entry.after.version <= base) break;
    out.push_back(&entry);
    if (entry.after.version.value() == base.value() + 1) {
      std::ranges::reverse(out);
      return out;
    }
    last = entry.previous;
  }
  return std::nullopt;
}

}  // namespace muster::gossip
