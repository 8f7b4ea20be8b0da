#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "muster/base/prng.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::sim::replicas {

/// The content of a disk.
struct disk_image {
  bytes meta;                                                    ///< an encoded `durable_meta`; empty if never written
  std::map<std::pair<std::uint8_t, std::uint64_t>, bytes> rows;  ///< by table and key
  std::map<std::uint64_t, grid::replication::shared_bytes> log;
  std::uint64_t rows_digest{0};  ///< the sum of `digest_of_row` over all rows

  void write(const grid::replication::row_write& row);
};

/// A simulated disk that guarantees no more than `grid::replication::store` requires. A *step* is one atomic write.
/// `commit` begins a step, and `settle` makes it durable, as fdatasync does for an LMDB transaction. A power failure
/// between `commit` and `settle` leaves the old or the new content, never a mixture. Every power failure also removes a
/// partly received snapshot (`replacement_`).
///
/// The simulated process calls `commit` and waits for the duration of the write, during which it can be killed. It then
/// calls `settle`, and only then tells its replica that the write is done. A disk outlives the processes that use it.
class disk final : public grid::replication::store {
 public:
  enum class fault : std::uint8_t {
    none,
    full,    ///< every step is refused and changes nothing
    broken,  ///< the next step fails with `io_error`, and may or may not take effect
  };

  [[nodiscard]] result<void> commit(grid::replication::commit&& step) override;
  [[nodiscard]] result<void> load(grid::replication::load_visitor& visitor) override;

  /// Makes the last accepted step durable.
  void settle();
  [[nodiscard]] bool unsettled() const noexcept { return pending_.has_value(); }
  /// Simulates the end of the process, or a power failure. A step that is not yet settled is either lost or made
  /// durable, at random. Returns true if a step became durable.
  bool crash(prng& random);
  /// Drops the unsettled step.
  void discard_unsettled() noexcept { pending_.reset(); }

  /// Replaces the content while no process runs.
  void overwrite(disk_image image) { durable_ = std::move(image); }

  void set_fault(fault next) noexcept { fault_ = next; }
  [[nodiscard]] fault current_fault() const noexcept { return fault_; }

  [[nodiscard]] const disk_image& durable() const noexcept { return durable_; }
  /// Describes the first step that broke the contract of `store`; empty if there is none.
  [[nodiscard]] const std::string& contract_violation() const noexcept { return contract_violation_; }

 private:
  void check(const grid::replication::commit& step);
  void report_violation(std::string message);

  disk_image durable_;
  std::optional<disk_image> replacement_;
  std::optional<grid::replication::commit> pending_;
  fault fault_{fault::none};
  std::string contract_violation_;
};

}  // namespace muster::sim::replicas
