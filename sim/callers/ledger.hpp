#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::sim::callers {

/// What happens to the servers during a run.
enum class weather : std::uint8_t { calm, rolling_restart, faults };

enum class way : std::uint8_t { tell, ask, broadcast, publish, path_broadcast, entity_tell, entity_ask };
inline constexpr std::uint64_t way_count = 7;

/// Records what callers send and what servers handle, and checks the guarantees. Each check returns its violation.
class ledger {
 public:
  ledger(weather run_weather, std::size_t server_count) : weather_{run_weather}, server_count_{server_count} {}

  /// Returns the message's number.
  [[nodiscard]] std::size_t record_sent(std::string caller, way taken);
  [[nodiscard]] std::string record_handled(std::size_t number, const std::string& server);
  void record_answer(std::size_t number, result<void> answer) { messages_.at(number).answer = std::move(answer); }
  void record_killed(std::string caller) { killed_.insert(std::move(caller)); }
  [[nodiscard]] std::string check_at_end() const;

 private:
  struct message {
    std::string caller;
    way taken{};
    std::set<std::string> servers{};
    std::optional<result<void>> answer{};
  };

  [[nodiscard]] std::string check(const message& sent) const;

  const weather weather_;
  const std::size_t server_count_;
  std::vector<message> messages_;
  std::set<std::string> killed_;
  std::map<std::tuple<std::string, way, std::string>, std::size_t> last_numbers_;  // by caller, way and server
};

}  // namespace muster::sim::callers
