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

/// A random number that identifies one write of the lease record. It also identifies the entry that this write has
/// added.
using lease_record_stamp = strong<struct lease_record_stamp_tag, std::uint64_t>;

/// The content of a cluster's record in the arbiter: the nodes that may be running singletons and entities.
/// docs/internals/protocols/placement.md has the format. The stored text and the log call it the *roster*.
struct lease_record {
  struct entry {
    actor_node node;
    lease_record_stamp stamp;
    std::chrono::milliseconds lease{};
    /// The node cannot renew its lease through this entry, but its last lease may still be valid.
    bool is_evicted{false};

    friend bool operator==(const entry&, const entry&) = default;
  };

  lease_record_stamp stamp{};  ///< makes each written value unique, even if the arbiter is replaced
  bool is_new{false};          ///< the record was just created, so leases from a deleted record may still be valid
  /// Set by an unlisted node to ask whether any listed node is alive. An active node answers by clearing it.
  bool has_roll_call{false};
  std::vector<entry> entries{};  ///< the oldest first

  friend bool operator==(const lease_record&, const lease_record&) = default;
};

[[nodiscard]] std::string to_text(const lease_record& content);
/// Parses a lease record. Returns nullopt for anything that `to_text` would not write, such as another program's
/// record.
[[nodiscard]] std::optional<lease_record> parse_lease_record(std::string_view text);

}  // namespace muster::cluster
