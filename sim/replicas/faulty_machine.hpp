#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/registry/catalog_machine.hpp"
#include "muster/replication/state_machine.hpp"

namespace muster::sim::replicas {

/// The catalog's state machine with two faults that can be switched on. It can refuse the next change. It can also
/// accept changes without applying them, which is a deliberate defect that the simulation must detect.
class faulty_machine final : public replication::state_machine {
 public:
  [[nodiscard]] registry::catalog_machine& catalog() noexcept { return catalog_; }
  [[nodiscard]] const registry::catalog_machine& catalog() const noexcept { return catalog_; }

  void fail_next_stage() noexcept { fails_next_ = true; }
  /// From now on, accepts about one change in thirty without applying it.
  void skip_changes(prng& random) noexcept { skip_random_ = &random; }

  [[nodiscard]] result<void> stage(replication::serial number, byte_view change,
                                   std::vector<replication::row_write>& rows) override;
  [[nodiscard]] result<void> stage_proposal(replication::serial number, bytes& change,
                                            std::vector<replication::row_write>& rows) override;
  void publish() override { catalog_.publish(); }
  void discard() override { catalog_.discard(); }
  [[nodiscard]] std::unique_ptr<replication::snapshot_source> capture() const override { return catalog_.capture(); }
  [[nodiscard]] std::unique_ptr<replication::snapshot_sink> begin_install() override {
    return catalog_.begin_install();
  }
  void install(std::unique_ptr<replication::snapshot_sink> sink) override { catalog_.install(std::move(sink)); }

 private:
  /// The result to return for this change if a fault hits it; nothing if the change is to be applied normally.
  [[nodiscard]] std::optional<result<void>> fault_at(replication::serial number);

  registry::catalog_machine catalog_;
  bool fails_next_{false};
  prng* skip_random_{nullptr};
};

}  // namespace muster::sim::replicas
