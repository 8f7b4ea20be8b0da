#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/strong.hpp"

namespace muster::cluster {

/// A random number that identifies one write of the roster. It also identifies the entry that this write has added.
using roster_stamp = strong<struct roster_stamp_tag, std::uint64_t>;

/// The content of a cluster's record in the arbiter: the nodes that may be running singletons and entities.
/// docs/internals/protocols/placement.md has the format.
struct roster {
  struct entry {
    actor_node node;
    roster_stamp stamp;
    std::chrono::milliseconds lease{};
    /// The node cannot renew its lease through this entry, but its last lease may still be valid.
    bool is_evicted{false};

    friend bool operator==(const entry&, const entry&) = default;
  };

  roster_stamp stamp{};  ///< makes each written value unique, even if the arbiter is replaced
  bool is_new{false};    ///< the record was just created, so leases from a deleted record may still be valid
  /// Set by an unlisted node to ask whether any listed node is alive. An active node answers by clearing it.
  bool has_roll_call{false};
  std::vector<entry> entries{};  ///< the oldest first

  friend bool operator==(const roster&, const roster&) = default;
};

[[nodiscard]] std::string to_text(const roster& content);
/// Parses a roster. Returns nullopt for anything that `to_text` would not write, such as another program's record.
[[nodiscard]] std::optional<roster> parse_roster(std::string_view text);

}  // namespace muster::cluster
