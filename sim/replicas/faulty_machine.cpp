#include "sim/replicas/faulty_machine.hpp"

#include <utility>

namespace muster::sim::replicas {

std::optional<result<void>> faulty_machine::injected_result(grid::lineage::serial number) {
  if (std::exchange(fails_next_, false)) {
    return result<void>{fail(errc::conflict, "the simulated state machine rejects change {}", number)};
  }
  if (skip_random_ != nullptr && skip_random_->chance(1, 30)) return result<void>{};
  return std::nullopt;
}

result<void> faulty_machine::stage(grid::lineage::serial number, byte_view change,
                                   std::vector<grid::replication::row_write>& rows) {
  const auto injected = injected_result(number);
  return injected ? *injected : catalog_.stage(number, change, rows);
}

result<void> faulty_machine::stage_proposal(grid::lineage::serial number, bytes& change,
                                            std::vector<grid::replication::row_write>& rows) {
  const auto injected = injected_result(number);
  return injected ? *injected : catalog_.stage_proposal(number, change, rows);
}

}  // namespace muster::sim::replicas
