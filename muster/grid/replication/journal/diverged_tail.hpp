#pragma once

#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::replication {

/// The newest changes of a replica, which its new master does not have. The replica saves them to a file and drops
/// them, so that it can follow that master. `muster db diverged FILE` shows the changes and can apply them again.
struct diverged_tail {
  std::string replica;               ///< the replica that drops the changes
  replication::history old_history;  ///< the replica's history, including the dropped changes at its end
  term master_term;                  ///< the term of the master that the replica follows instead
  std::vector<log_entry> entries;    ///< the dropped changes, with consecutive numbers

  friend bool operator==(const diverged_tail&, const diverged_tail&) = default;
};

/// Whether a caller may have been told that one of the changes succeeded.
[[nodiscard]] bool may_be_acknowledged(const diverged_tail& tail) noexcept;

/// Writes the line "muster diverged tail", a format byte, the members in order, and an FNV-1a-64 checksum.
[[nodiscard]] bytes encode(const diverged_tail& tail);
/// Decodes a file of diverged changes. Fails with `corrupt` if the file is of another kind, or if its checksum is
/// wrong. Fails with `incompatible` if it has a newer format.
[[nodiscard]] result<diverged_tail> decode_tail(byte_view file);

/// Returns "diverged-<replica>-<first change>-<last change>-term<number>-<id>.tail". The term is the newest one in
/// `old_history`. Characters of the replica's name that are unsafe in a file name become '-'.
[[nodiscard]] std::string tail_file_name(const diverged_tail& tail);

}  // namespace muster::grid::replication
