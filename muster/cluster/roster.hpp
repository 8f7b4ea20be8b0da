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

/// A random number that identifies one write of the roster, and the entry that this write has added.
using roster_stamp = strong<struct roster_stamp_tag, std::uint64_t>;

/// The content of a cluster's record in the arbiter: the nodes that may be running singletons and entities.
/// docs/internals/protocols/placement.md has the format.
struct roster {
  struct entry {
    actor_node node;
    roster_stamp stamp;
    std::chrono::milliseconds lease{};
    bool is_evicted{false};  ///< final: the entry gives no more leases, but an earlier lease may still last

    friend bool operator==(const entry&, const entry&) = default;
  };

  roster_stamp stamp{};          ///< keeps the values of any two writes apart, even across a replaced arbiter
  bool is_new{false};            ///< leases from a deleted record may still last
  bool has_roll_call{false};     ///< an unlisted node asks whether any listed node is alive
  std::vector<entry> entries{};  ///< the oldest first

  friend bool operator==(const roster&, const roster&) = default;
};

[[nodiscard]] std::string to_text(const roster& content);
/// Returns nullopt for anything that `to_text` would not write, such as another program's record.
[[nodiscard]] std::optional<roster> parse_roster(std::string_view text);

}  // namespace muster::cluster
