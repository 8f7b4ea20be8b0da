#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include "muster/base/instant.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "muster/grid/services/snapshot.hpp"

namespace muster::grid::services::agents {

/// Whether an agent has the data to answer a query. The values are ordered from best to worst.
enum class coverage : std::uint8_t {
  known,
  awaited,  ///< a replica will send the data soon
  unknown,  ///< the data is missing, and no replica is available
};

/// What an agent knows at one moment. It is immutable, so any thread may read it.
struct agent_snapshot {
  services::snapshot snapshot{};
  catalog::named_map<bool> topics{};          ///< the topics for which `snapshot` has all instances
  std::shared_ptr<const grid_facts> facts{};  ///< null until a replica has sent these and the list of services
  bool has_source{false};                     ///< a usable replica feeds the agent; if false, `snapshot` is stale
  bool is_starting{true};                     ///< the agent has had no time yet to find a replica
  bool follows_everything{false};             ///< the agent stays subscribed to `everything`, even without callers
  instant last_contact{};  ///< when a replica last fed the agent; valid only while `has_source` is false
  catalog::named_map<machine_stamp> stamps{};
  std::string source_name{};
  bool is_partitioned{false};  ///< the replica that the agent last read from was partitioned
  bool is_withheld{false};     ///< the data comes from the disk and may be old, so callers wait a moment for a replica
  bool is_stale{false};        ///< the agent reads from a stale replica, so an unlisted service may still exist
  bool is_own_replica_silent{false};  ///< the replica in this process hangs, for example in a write to its disk

  [[nodiscard]] coverage of_summaries() const noexcept { return coverage_if(facts != nullptr && !is_withheld); }
  /// Whether the agent can answer a query about `topic`. If no replica is available but the agent has its own instances
  /// of the service, the topic counts as known, because a partial answer is better than none.
  [[nodiscard]] coverage of_topic(std::string_view topic) const {
    if (is_withheld) return coverage::awaited;
    if (topics.get(everything) != nullptr || topics.get(topic) != nullptr) return coverage::known;
    if (topic == everything || topic == all_hosts) return coverage_if(false);
    const auto& view = snapshot.services;
    const auto found = coverage_if(facts != nullptr && view.summaries.get(topic) == nullptr);
    return found == coverage::unknown && view.by_name.get(topic) != nullptr ? coverage::known : found;
  }
  [[nodiscard]] stored_snapshot to_store(std::int64_t wall_clock_ms, instant now) const;

 private:
  [[nodiscard]] coverage coverage_if(bool is_known) const noexcept {
    if (is_known) return coverage::known;
    return has_source || is_starting ? coverage::awaited : coverage::unknown;
  }
};

}  // namespace muster::grid::services::agents
