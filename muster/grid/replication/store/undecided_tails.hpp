#pragma once

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "muster/base/result.hpp"

/// A saved tail (diverged_tail.hpp) is *undecided* until an operator applies or discards its changes. A file beside it
/// says so, whose name is that of the tail with "undecided-" before it. It lists the changes that were applied so far.
namespace muster::os {

/// Call it before you save the tail, so that a crash in between hides nothing.
[[nodiscard]] result<void> mark_undecided(const std::filesystem::path& tail);
/// Returns whether the tail was undecided. Its file stays.
[[nodiscard]] result<bool> mark_decided(const std::filesystem::path& tail);
/// The numbers of the applied changes of an undecided tail. Empty for any other.
[[nodiscard]] result<std::set<std::uint64_t>> read_applied(const std::filesystem::path& tail);
/// Does nothing unless the tail is undecided. Once all its `total` changes are applied, it is decided.
[[nodiscard]] result<void> note_applied(const std::filesystem::path& tail, const std::set<std::uint64_t>& numbers,
                                        std::size_t total);
/// The absolute paths of the undecided tails that are still in `directory`, sorted.
[[nodiscard]] result<std::vector<std::string>> find_undecided_tails(const std::filesystem::path& directory);

}  // namespace muster::os
