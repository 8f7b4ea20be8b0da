#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/gossip/identity.hpp"

namespace muster::sim::peers {

/// To compare two sets of registrations, compare the sums of their hashes.
[[nodiscard]] std::uint64_t hash_of_registration(const gossip::registration& registration);

/// The true history of the registrations of every *origin* (one incarnation of a node). Each time an origin adds or
/// removes a registration, its version rises by one and the ledger records the operation. The checker compares the view
/// of every node with the ledger.
class ledger {
 public:
  struct summary {
    std::uint64_t sum{0};  ///< the sum of the registrations' hashes
    std::uint64_t count{0};
  };

  /// Records the origin's next operation. Returns an error text if `number` is not the next version, or else an empty
  /// string.
  [[nodiscard]] std::string record(const gossip::origin_id& origin, gossip::version number,
                                   const gossip::registration& registration, bool removes);

  /// The origin's highest version, or 0 if it has never registered anything.
  [[nodiscard]] gossip::version latest(const gossip::origin_id& origin) const;
  /// Summarizes the origin's registrations at version `number`, which must not exceed `latest`.
  [[nodiscard]] summary at(const gossip::origin_id& origin, gossip::version number) const;
  [[nodiscard]] bool ever_registered(const gossip::origin_id& origin, const gossip::registration& registration) const;
  /// Whether the registration was added at a version in (`after`, `until`].
  [[nodiscard]] bool added_between(const gossip::origin_id& origin, const gossip::registration& registration,
                                   gossip::version after, gossip::version until) const;

  /// Records that a node saw this origin leave or be removed. Only the earliest time is kept.
  void record_gone(const gossip::origin_id& origin, instant now) { gone_since_.try_emplace(origin, now); }
  [[nodiscard]] std::optional<instant> gone_since(const gossip::origin_id& origin) const;

 private:
  struct origin_history {
    std::vector<summary> versions{summary{}};
    std::map<gossip::registration, std::vector<gossip::version>> added;
  };

  std::map<gossip::origin_id, origin_history> histories_;
  std::map<gossip::origin_id, instant> gone_since_;
};

}  // namespace muster::sim::peers
