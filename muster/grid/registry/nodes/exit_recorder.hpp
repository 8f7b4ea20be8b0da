#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/grid_state.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"

namespace muster::grid::registry {

/// Records unexpected exits of servers in the audit trail. After a burst of a few events, a server is limited to one
/// event every ten minutes, which counts the exits since the previous event. Use it only on the strand.
class exit_recorder {
 public:
  /// `started_ms` is the start time of this process. Servers' exits before that time are ignored, because recording
  /// them was the job of the replica's previous process.
  exit_recorder(audit_trail& audit, std::int64_t started_ms) : audit_{audit}, started_ms_{started_ms} {}

  void turn(const deployment::reported_server_map& reported, const catalog::state& stored, instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return due_.empty() ? instant_never : due_.begin()->first; }

 private:
  struct server_ends {
    std::string node{};
    node::protocol::unexpected_exits seen{};
    std::uint32_t unrecorded{0};
    instant allowed_at{instant::min()};  ///< the earliest time at which another exit may be recorded
  };

  void note(const deployment::reported_server& server, bool was_reported);
  void record(const std::string& id, instant now);

  audit_trail& audit_;
  const std::int64_t started_ms_;
  deployment::reported_server_map reported_;
  std::map<std::string, server_ends> servers_;
  std::set<std::pair<instant, std::string>> due_;  ///< the servers with unrecorded exits
};

}  // namespace muster::grid::registry
