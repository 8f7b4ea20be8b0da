#pragma once

#include <chrono>
#include <optional>
#include <span>

#include "muster/base/instant.hpp"
#include "muster/membership/messages.hpp"

namespace muster::membership {

/// The time in which a new process cannot know whether a cluster is already running. A restarted seed knows no member
/// until one calls it (`lost_seeds`), and a process that joins this seed knows no more than the seed does.
class seed_wait {
 public:
  /// Members call a lost seed every 200 ms. If the address itself was away, their kernels ask for it only once a second
  /// (ARP).
  static constexpr duration length = std::chrono::milliseconds{1500};

  seed_wait(bool may_be_seed, instant now) noexcept : end_{may_be_seed ? now + length : now} {}

  /// Takes the last part of the table with which a member has answered a call to join. If that member is waiting too,
  /// this process waits at least as long. Otherwise the wait is over for good.
  void handle_answer(std::span<const claim> table, instant now);

  [[nodiscard]] instant end() const noexcept { return end_.value_or(instant::min()); }
  /// While the wait lasts, this claim must end each table that the process sends.
  [[nodiscard]] std::optional<claim> mark(instant now) const;

 private:
  std::optional<instant> end_;  // empty once a member that is not waiting has answered
};

}  // namespace muster::membership
