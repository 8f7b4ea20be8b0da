#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"
#include "muster/grid/replication/state_machine.hpp"

namespace muster::grid::registry {

/// The catalog as the replicated state machine: it decodes and applies the changes, which are opaque bytes to the
/// replication core. Only the replica's strand uses it. The *published* state is the catalog after the last committed
/// batch of changes. It is an immutable value.
class catalog_machine final : public replication::state_machine {
 public:
  /// Called with each new published state, before `publish` or `install` returns.
  using observer = std::function<void(const catalog::state&)>;

  void observe(observer on_published) { on_published_ = std::move(on_published); }

  /// Sets whether to keep the *steps* of a batch: the state after each of its changes. Keeping them has a cost, because
  /// a change then cannot modify the previous state in place.
  void set_keeps_steps(bool is_enabled) noexcept { keeps_steps_ = is_enabled; }
  /// The catalog states after each change of the batch that is being published, oldest first. Read them in the
  /// `observer` callback.
  [[nodiscard]] const std::vector<catalog::state>& steps() const noexcept { return steps_; }

  /// Loads one row of the store at start-up. Fails with `corrupt` if the row is invalid.
  [[nodiscard]] result<void> load_row(std::uint8_t table, std::uint64_t key, byte_view value);
  /// Builds the state after the last `load_row`.
  [[nodiscard]] result<void> finish_load();

  [[nodiscard]] const catalog::state& published() const noexcept { return published_; }
  /// The published state plus the changes of the batch that is being committed.
  [[nodiscard]] const catalog::state& staged() const noexcept { return staged_; }

  [[nodiscard]] result<void> stage(lineage::serial number, byte_view change,
                                   std::vector<replication::row_write>& rows) override;
  [[nodiscard]] result<void> stage_proposal(lineage::serial number, bytes& change,
                                            std::vector<replication::row_write>& rows) override;
  void publish() override;
  void discard() override;
  [[nodiscard]] bool has_user_data() const override;
  [[nodiscard]] std::unique_ptr<replication::snapshot_source> capture() const override;
  [[nodiscard]] std::unique_ptr<replication::snapshot_sink> begin_install() override;
  void install(std::unique_ptr<replication::snapshot_sink> sink) override;

 private:
  void finish_step(std::vector<replication::row_write>& rows);
  void replace_state(catalog::state state);

  catalog::loader loader_;
  catalog::state published_;
  catalog::state staged_;
  std::vector<catalog::row> step_rows_;  // the rows of one change; a member, so that its capacity is reused
  observer on_published_;
  bool keeps_steps_{false};
  std::vector<catalog::state> steps_;
};

}  // namespace muster::grid::registry
