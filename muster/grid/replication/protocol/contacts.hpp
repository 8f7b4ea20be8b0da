#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// The outcome of contacting one peer during a search for replicas.
enum class reach : std::uint8_t {
  answered,
  rejected,     ///< the peer runs, but one side does not accept the other, for example because of its certificate
  not_reached,  ///< the peer is down or partitioned
  forwarded,    ///< a server answers, but the address is not its own, so further servers may be behind that address
};

struct contact {
  enum class kind : std::uint8_t {
    locator,  ///< `peer` is an address of the configured locator
    replica,  ///< `peer` is the name of a known replica
  };

  kind known_as{kind::locator};
  std::string peer{};
  reach outcome{reach::answered};
  std::string cause{};

  friend bool operator==(const contact&, const contact&) = default;
};

/// Tracks the addresses of the configured locator, and the peers that were `rejected` or `forwarded` in the latest
/// search for replicas.
class contact_table {
 public:
  /// `configured` holds the configured endpoints of the grid's replicas (`options::locators`).
  explicit contact_table(std::vector<std::string> configured);

  /// Records the addresses to which the configured locator resolved in the search with this `round` number.
  void handle_locators(std::vector<std::string> addresses, std::uint64_t round);
  void handle_contact(const contact& latest, std::uint64_t round);

  /// Records that the search with this `round` number lacks the addresses of a name, whose first lookup is pending.
  void handle_slow_lookup(std::uint64_t round) noexcept { slow_round_ = std::max(slow_round_, round); }
  /// Whether this search, or a later one, may have missed a running replica because of such a lookup. The transport
  /// limits the time for which a lookup counts as pending.
  [[nodiscard]] bool awaits_lookup(std::uint64_t round) const noexcept {
    return slow_round_ != 0 && slow_round_ >= round;
  }

  /// The addresses that must answer before an empty replica creates a grid.
  [[nodiscard]] const std::vector<std::string>& locators() const noexcept { return locators_; }

  /// Fails if the replica at an address of the configured locator rejected the connection in the latest search for
  /// replicas.
  [[nodiscard]] result<void> check_locators() const;
  /// Fails if an address of the configured locator was `forwarded` in the latest search for replicas.
  [[nodiscard]] result<void> check_not_forwarded() const;
  /// Fails if a `known` replica rejected the connection in the latest search for replicas. Such a replica is running,
  /// so the operator can fix the connection instead of giving up its data.
  [[nodiscard]] result<void> check_replicas(const std::vector<replica_info>& known,
                                            const std::vector<self_description>& answers) const;

 private:
  std::vector<std::string> locators_;
  const bool awaits_locators_;
  std::uint64_t locators_round_{0};
  std::uint64_t blockers_round_{0};
  std::uint64_t slow_round_{0};
  std::vector<contact> blockers_;  ///< oldest first
};

}  // namespace muster::grid::replication
