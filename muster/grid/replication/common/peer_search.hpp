#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// Asks all reachable replicas to describe themselves, in rounds with a time limit. Used by a starting master, by a
/// slave that looks for its master, and by a running master that looks for other masters.
class peer_search {
 public:
  using answer = described_peer;

  /// Begins a round, which ends at `now + timeout` at the latest.
  void begin(shared_state& shared, instant now, duration timeout);
  void cancel() noexcept { is_running_ = false; }

  /// Records an answer to the current round and ignores answers to other rounds. If a replica answers on several
  /// connections, its first answer counts.
  void handle_description(peer_id from, const description& received, instant now);
  /// Called when the transport expects no more answers to `round`.
  void handle_complete(std::uint64_t round) noexcept;
  void handle_peer_gone(peer_id peer) noexcept;

  /// Ends the round at `limit` at the latest. For example, a slave that has found a master uses this to wait only
  /// briefly for a master with a higher term.
  void end_by(instant limit) noexcept;

  [[nodiscard]] bool is_running() const noexcept { return is_running_; }
  [[nodiscard]] bool is_over(instant now) const noexcept { return is_running_ && (is_complete_ || now >= deadline_); }
  [[nodiscard]] instant deadline() const noexcept {
    return is_running_ ? (is_complete_ ? instant{} : deadline_) : instant_never;
  }
  /// The answers of the other replicas. This replica's own answer is left out.
  [[nodiscard]] const std::vector<answer>& answers() const noexcept { return answers_; }
  [[nodiscard]] std::vector<self_description> descriptions() const;

 private:
  std::uint64_t round_{0};
  uuid own_incarnation_;
  bool is_running_{false};
  bool is_complete_{false};
  instant deadline_{};
  std::vector<answer> answers_;
};

}  // namespace muster::grid::replication
