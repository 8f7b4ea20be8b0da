#pragma once

#include <chrono>
#include <optional>
#include <span>

#include "muster/base/instant.hpp"
#include "muster/membership/messages.hpp"

namespace muster::membership {

/// Tracks the period in which a new process cannot know whether a cluster is already running. A restarted seed knows no
/// member until one contacts it (see `lost_seeds`). A process that joins such a seed must wait too.
class seed_wait {
 public:
  /// Long enough for a running cluster to reach a restarted seed. Members try every 200 ms. But if the seed's IP
  /// address was down, their kernels repeat the ARP request only once a second.
  static constexpr duration length = std::chrono::milliseconds{1500};

  seed_wait(bool may_be_seed, instant now) noexcept : end_{may_be_seed ? now + length : now} {}

  /// Extends or ends the wait for a running cluster to contact this process. `table` is the last part of a member's
  /// answer to our join request. If that member is waiting too, this process waits at least as long. Otherwise the wait
  /// ends permanently.
  void handle_answer(std::span<const claim> table, instant now);

  [[nodiscard]] instant end() const noexcept { return end_.value_or(instant::min()); }
  /// Returns a marker that says that this process still waits to hear from a running cluster, or nothing after that
  /// wait. The caller must append it to each member table that it sends.
  [[nodiscard]] std::optional<claim> mark(instant now) const;

 private:
  // When the wait ends; empty once a member that no longer waits has answered our join request.
  std::optional<instant> end_;
};

}  // namespace muster::membership
