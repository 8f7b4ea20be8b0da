#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "muster/grid/replication/failover/election.hpp"
#include "muster/grid/replication/master/master_search.hpp"

namespace muster::grid::replication {

/// A transition names the next state, and has everything that this state gets from the previous one.
namespace to {

struct starting {
  enum class cause : std::uint8_t {
    slave,
    master,       ///< starts as master, after asking the other replicas whether it may
    promotion,    ///< like `master`, but falls back to the slave role if it may not be the master
    designation,  ///< becomes master without asking, after a switchover, a bootstrap or an election
    vacancy,      ///< a master that had stepped down resumes, because the grid has no other master
  };
  cause as{cause::slave};
  bool force{false};
  std::optional<won_claim> claim{};
  std::vector<self_description> others{};  ///< for `vacancy`: the answers that showed that there is no master
  instant election_backoff_end{};

  /// Returns the transition with which a process starts in the role `wanted`.
  [[nodiscard]] static starting in(role wanted, const options& settings) {
    return {.as = wanted == role::master ? cause::master : cause::slave, .force = settings.force};
  }
};
struct bootstrapping {
  bool force{false};
};
struct following {
  instant election_backoff_end{};
};
struct leading {
  std::optional<won_claim> claim;     ///< set only if there is an arbiter
  std::vector<peer_id> predecessors;  ///< earlier masters that have answered during the start
};
struct deposed {
  step_down cause;
};
struct copying {
  enum class purpose : std::uint8_t { initdb, resync, rejoin };
  purpose reason{};
  role former_role{};
  described_peer source{};  ///< the replica to copy from; unset for `initdb`, which searches for its source
};
struct halted {
  replication::role role{};
  replication::phase phase{};
  std::optional<condition> cause{};  ///< none after a clean stop
};

}  // namespace to

using transition =
    std::variant<to::starting, to::bootstrapping, to::following, to::leading, to::deposed, to::copying, to::halted>;

}  // namespace muster::grid::replication
