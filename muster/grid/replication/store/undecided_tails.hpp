#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "muster/base/result.hpp"

/// A saved tail (diverged_tail.hpp) is *undecided* until an operator applies or discards its changes. A marker file
/// beside it, named like the tail with the prefix "undecided-", records that. The marker lists the changes that were
/// applied so far.
namespace muster::grid::replication {

/// Marks `tail`, a file of dropped changes, as awaiting an operator's decision. Call it before writing that file, so
/// that a crash cannot leave the file unmarked.
[[nodiscard]] result<void> mark_undecided(const std::filesystem::path& tail);
/// Records that an operator has dealt with `tail`, a file of dropped changes. The file stays. Returns whether it was
/// still awaiting a decision.
[[nodiscard]] result<bool> mark_decided(const std::filesystem::path& tail);
/// The numbers of the changes in `tail` that an operator has applied so far. Empty if the tail has no "undecided-"
/// marker.
[[nodiscard]] result<std::set<std::uint64_t>> read_applied(const std::filesystem::path& tail);
/// Records which of the dropped changes in the file `tail` were applied again, if that file awaits an operator's
/// decision. Once all `total` changes are applied, the file counts as decided.
[[nodiscard]] result<void> note_applied(const std::filesystem::path& tail, const std::set<std::uint64_t>& numbers,
                                        std::size_t total);
/// The files of dropped changes in `directory` that await an operator's decision, as sorted absolute paths.
[[nodiscard]] result<std::vector<std::string>> find_undecided_tails(const std::filesystem::path& directory);

}  // namespace muster::grid::replication
