#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "muster/cluster/messaging/guest_inputs.hpp"

namespace muster::cluster::guests {

/// Finds a gateway for a guest, and fails over to another when the gateway is lost. A *visit* is the guest's session
/// with one gateway. This class does no I/O.
///
///     away -> visiting <-> moving -> away
///
/// The guest keeps its links while it moves to another gateway. Only in the state `away`, which is also the initial
/// state, does it treat all members as unreachable.
class gateway_selector {
 public:
  /// The guest tries the seeds in the given order.
  gateway_selector(std::vector<std::string> seeds, instant now);

  void handle_welcome(const welcomed& answer, instant now);
  void handle_failure(const guest_connection_failed& failure, instant now);
  /// Counts any traffic from the gateway as a sign of life, because on a slow connection the answer to a ping may be
  /// queued behind much other data.
  void handle_traffic(instant now) noexcept { heard_at_ = now; }

  /// The caller must carry out these effects in the order of the fields.
  struct effects {
    std::vector<std::string> disconnects;
    std::vector<std::pair<std::string, signal_kind>> calls;
    bool has_lost_cluster{false};
    bool has_new_gateway{false};
    bool reminds_members{false};
  };
  [[nodiscard]] effects poll_effects(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return next_call_; }

  /// Returns the current session with a gateway, or null if the guest has no gateway.
  [[nodiscard]] const welcomed* current() const noexcept { return stage_ == stage::visiting ? &current_ : nullptr; }
  /// The name of the current or latest gateway. Empty if there has been none.
  [[nodiscard]] const std::string& last_gateway() const noexcept { return current_.gateway.name; }
  /// The number of the guest's current session with a gateway or, between sessions, of the next one.
  [[nodiscard]] std::uint64_t number() const noexcept { return current_.visit; }
  /// Why the guest has no gateway. Empty if it has one, or if the seeds have not yet had enough time to answer.
  [[nodiscard]] std::string blocker(instant now) const;

 private:
  enum class stage : std::uint8_t { away, visiting, moving };

  void call_next_seed(instant now);

  const std::vector<std::string> seeds_;
  stage stage_{stage::away};
  welcomed current_{.connection = {}, .gateway = {}, .visit = 1};
  std::size_t next_seed_{0};
  std::size_t call_count_{0};  // the number of calls to seeds since the guest last had a gateway
  // For each connection that has failed since the guest last had a gateway, the reason.
  std::map<std::string, std::string> failures_;
  instant since_;  // when the last session with a gateway began or ended
  instant heard_at_{};
  instant pinged_at_{};
  instant next_call_;
  instant next_reminder_{};
  effects out_;
};

}  // namespace muster::cluster::guests
