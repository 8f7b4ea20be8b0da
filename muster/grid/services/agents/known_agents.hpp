#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/grid/catalog/named_map.hpp"

namespace muster::grid::services::agents {

enum class presence : std::uint8_t { heard, lost, gone };

struct presence_change {
  std::string agent;
  agents::presence presence{};
};

/// Maps the name of each lost agent to the wall-clock time, in ms, at which it was lost.
using lost_agents = catalog::named_map<std::int64_t>;

/// What a replica tells the other replicas about the agents that it has lost or forgotten.
struct known_agents_summary {
  static constexpr std::size_t names_max = 64;

  std::int64_t started_ms{0};  ///< when the replica's process started; 0 if it keeps no list of agents
  std::map<std::string, std::int64_t> lost{};
  std::vector<std::string> forgotten{};  ///< the agents that an operator has recently removed at this replica

  friend bool operator==(const known_agents_summary&, const known_agents_summary&) = default;
};

/// Tracks the agents that belong to the grid, and which of them are *lost*: gone without a graceful shutdown. Unlike
/// the `report_table`, it survives a restart. Each replica watches the agents itself. Only after a restart does it
/// adopt the list of a replica that has run for longer, which knows what happened in the meantime. Sans-IO, and owned
/// by one strand. All times are wall-clock times.
class known_agents {
 public:
  /// Restores the list of agents from `stored`, an earlier result of `encode`. If `stored` is empty or invalid, the
  /// list starts empty.
  known_agents(duration forget_after, byte_view stored, std::int64_t now_ms);

  void handle(const presence_change& change, std::int64_t now_ms);
  /// Call it when the replica has stopped waiting for agents to connect. Marks the stored agents that have not
  /// connected as lost.
  void handle_wait_over(std::int64_t now_ms);
  void handle_peer(const known_agents_summary& peer, std::int64_t now_ms);
  /// Forgets an agent at an operator's request. The other replicas learn of it from the `summary`.
  void forget(const std::string& agent, std::int64_t now_ms);
  /// Drops the agents that have been lost for `forget_after`.
  void handle_tick(std::int64_t now_ms);

  [[nodiscard]] const lost_agents& lost() const noexcept { return lost_; }
  [[nodiscard]] bool is_present(const std::string& agent) const { return present_.contains(agent); }
  /// The agents that were alive according to the stored list, and about which this process has no update yet.
  [[nodiscard]] std::set<std::string> expected() const;
  [[nodiscard]] known_agents_summary summary() const;
  [[nodiscard]] bytes encode(std::int64_t now_ms) const;
  /// Rises with each change of the agents.
  [[nodiscard]] std::uint64_t version() const noexcept { return version_; }

 private:
  void set_lost(const std::string& agent, std::int64_t since_ms);
  void erase(const std::string& agent);

  std::int64_t forget_after_ms_;
  std::int64_t started_ms_;
  std::int64_t stored_ms_{0};  ///< when the stored list was written
  std::set<std::string> present_;
  lost_agents lost_;
  /// The agents in `present_` or `lost_` that are known only from the stored list.
  std::set<std::string> only_stored_;
  /// Each forgotten agent, with the time when it was forgotten; the newest is last.
  std::vector<std::pair<std::string, std::int64_t>> forgotten_;
  std::int64_t next_sweep_ms_{0};
  std::uint64_t version_{1};
};

}  // namespace muster::grid::services::agents
