#pragma once

#include <string>

#include "muster/grid/replication/common/shared_state.hpp"

namespace muster::grid::replication {

/// Before a snapshot replaces a replica's data, saves the changes that the snapshot's sender lacks (the
/// `diverged_tail`) to a file, and logs that for the operator.
class tail_saver {
 public:
  explicit tail_saver(shared_state& shared) noexcept : shared_{shared} {}

  /// Saves the changes after `fork`, which `sender` lacks, as far as the log holds them. `given_up` says that an
  /// operator has already chosen to discard them. Returns whether the caller must wait for `handle_saved`.
  [[nodiscard]] bool begin(serial fork, const self_description& sender, bool given_up);
  /// Handles the outcome of writing the file. After an error, the replica must keep its data.
  [[nodiscard]] result<void> handle_saved(const result<std::string>& file);

 private:
  shared_state& shared_;
  std::string message_;  ///< describes the changes that are being saved
};

}  // namespace muster::grid::replication
