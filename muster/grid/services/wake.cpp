#include "muster/grid/services/wake.hpp"

namespace muster::grid::services {

std::vector<const instance*> instances_to_wake(const wake_request& wanted, const view& all) {
  const auto* whole = all.find(wanted.service);
  if (whole == nullptr || whole->wakeable == 0) return {};
  std::vector<const instance*> out;
  for (const auto* one : whole->sorted()) {
    if (!one->has_tags(wanted.tags)) continue;
    if (one->verdict.status != health::critical) return {};
    if (one->verdict.can_wake) out.push_back(one);
  }
  return out;
}

}  // namespace muster::grid::services
