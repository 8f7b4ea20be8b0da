#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/membership/member_table.hpp"

namespace muster::membership {

/// Decides when to send a `hello` to the *lost* seeds: those that are not currently reachable members. A restarted seed
/// knows no member, and acts as a cluster of one until a member contacts it.
class lost_seeds {
 public:
  /// How long an unanswered `hello` to a seed that is not a reachable member counts towards the limit of pending
  /// hellos.
  static constexpr duration call_lifetime = std::chrono::seconds{2};

  explicit lost_seeds(const member_table& table) : table_{table} {}

  void add(const std::string& address) { seeds_.try_emplace(address, last_answer{address}); }
  /// Records that a hello to this seed has reached our own process. The seed is not contacted again, unless another
  /// member has also answered at its address.
  void handle_own_hello(const std::string& address);
  /// Records that the member at `member_address` has answered a hello to the seed `address`. The two differ if the seed
  /// is an alias. `member_address` is empty if the answer was a refusal.
  void handle_answer(const std::string& address, std::string_view member_address);
  void handle_connection_lost(std::string_view member_address, instant now);
  /// Schedules hellos if any seed is lost: it is not a reachable member, or its connection has broken. Call it when
  /// this process has joined, and when a member has become unreachable, has left or was removed.
  void review(instant now);

  [[nodiscard]] instant next_deadline() const noexcept { return next_call_; }
  /// Returns the seeds to which this member should send a hello now.
  [[nodiscard]] std::vector<std::string> take_due(prng& random, instant now);

 private:
  struct last_answer {
    std::string member_address{};     ///< address of the member that answered; initially the seed's
    bool has_lost_connection{false};  ///< the connection to `member_address` has broken since it answered
  };

  [[nodiscard]] std::vector<std::string> addresses() const;

  const member_table& table_;
  std::map<std::string, last_answer> seeds_;
  instant next_call_{instant_never};
};

}  // namespace muster::membership
