#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/membership/member_table.hpp"

namespace muster::membership {

/// Says when to call the seeds that are no reachable members. A seed that starts again knows no member, and takes
/// itself for a cluster of one until it is called.
class lost_seeds {
 public:
  /// So long may a call take up the room for pending hellos.
  static constexpr duration call_lifetime = std::chrono::seconds{2};

  explicit lost_seeds(const member_table& table) : table_{table} {}

  void add(const std::string& address) { seeds_.try_emplace(address, last_answer{address}); }
  /// A call to this seed has reached the caller itself. It is not called again unless it has also led to another
  /// member.
  void handle_own_call(const std::string& address);
  /// The seed may be another name for `member_address`, which is empty if the answer was a refusal.
  void handle_answer(const std::string& address, std::string_view member_address);
  void handle_connection_lost(std::string_view member_address, instant now);
  /// Call it when this process has joined, and when a member has become unreachable or has gone.
  void review(instant now);

  [[nodiscard]] instant next_deadline() const noexcept { return next_call_; }
  /// The addresses that this member calls now.
  [[nodiscard]] std::vector<std::string> take_due(prng& random, instant now);

 private:
  struct last_answer {
    std::string member_address{};     ///< before the first answer, the seed itself
    bool has_lost_connection{false};  ///< since then
  };

  [[nodiscard]] std::vector<std::string> addresses() const;

  const member_table& table_;
  std::map<std::string, last_answer> seeds_;
  instant next_call_{instant_never};
};

}  // namespace muster::membership
