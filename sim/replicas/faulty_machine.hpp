#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/grid/registry/replica/catalog_machine.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::sim::replicas {

/// Wraps the catalog's state machine and injects two kinds of fault on request. It can refuse the next change. It can
/// also accept changes without applying them; this is a deliberate defect that the simulation must detect.
class faulty_machine final : public grid::replication::state_machine {
 public:
  [[nodiscard]] grid::registry::catalog_machine& catalog() noexcept { return catalog_; }
  [[nodiscard]] const grid::registry::catalog_machine& catalog() const noexcept { return catalog_; }

  void set_next_stage_fails(bool fails) noexcept { fails_next_ = fails; }
  /// From now on, accepts about one change in thirty without applying it.
  void skip_changes(prng& random) noexcept { skip_random_ = &random; }

  [[nodiscard]] result<void> stage(grid::lineage::serial number, byte_view change,
                                   std::vector<grid::replication::row_write>& rows) override;
  [[nodiscard]] result<void> stage_proposal(grid::lineage::serial number, bytes& change,
                                            std::vector<grid::replication::row_write>& rows) override;
  void publish() override { catalog_.publish(); }
  void discard() override { catalog_.discard(); }
  [[nodiscard]] std::unique_ptr<grid::replication::snapshot_source> capture() const override {
    return catalog_.capture();
  }
  [[nodiscard]] std::unique_ptr<grid::replication::snapshot_sink> begin_install() override {
    return catalog_.begin_install();
  }
  void install(std::unique_ptr<grid::replication::snapshot_sink> sink) override { catalog_.install(std::move(sink)); }

 private:
  /// Returns an error to refuse change `number`, success to skip it, or nullopt to let `catalog_` stage it.
  [[nodiscard]] std::optional<result<void>> injected_result(grid::lineage::serial number);

  grid::registry::catalog_machine catalog_;
  bool fails_next_{false};
  prng* skip_random_{nullptr};  ///< decides which changes are skipped; null until `skip_changes` is called
};

}  // namespace muster::sim::replicas
