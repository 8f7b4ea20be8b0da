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
namespace muster::os {

/// Creates the marker. Call it before saving the tail, so that a crash cannot leave a tail without a marker.
[[nodiscard]] result<void> mark_undecided(const std::filesystem::path& tail);
/// Removes the marker, but not the tail. Returns whether the tail was undecided.
[[nodiscard]] result<bool> mark_decided(const std::filesystem::path& tail);
/// The numbers of the changes in `tail` that an operator has applied so far. Empty if the tail has no "undecided-"
/// marker.
[[nodiscard]] result<std::set<std::uint64_t>> read_applied(const std::filesystem::path& tail);
/// Records which changes of an undecided tail were applied. Once all `total` changes are applied, the tail is decided.
[[nodiscard]] result<void> note_applied(const std::filesystem::path& tail, const std::set<std::uint64_t>& numbers,
                                        std::size_t total);
/// The absolute paths of the undecided tails that are still in `directory`, sorted.
[[nodiscard]] result<std::vector<std::string>> find_undecided_tails(const std::filesystem::path& directory);

}  // namespace muster::os
