#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "muster/grid/replication/failover/election.hpp"
#include "muster/grid/replication/master/master_search.hpp"

namespace muster::replication {

/// A transition names the next state, and has everything that this state gets from the previous one.
namespace to {

struct starting {
  enum class cause : std::uint8_t {
    slave,
    master,       ///< asks the other replicas first
    promotion,    ///< also asks first, but becomes a slave again if it may not be the master
    appointment,  ///< a promotion that need not ask: by a switchover, a bootstrap or the arbiter
    vacancy,      ///< a deposed master has found the role vacant
  };
  cause as{cause::slave};
  bool force{false};
  std::optional<won_claim> claim{};
  std::vector<self_description> others{};  ///< the answers that have shown the vacancy
  instant election_backoff_end{};

  /// The start of a process in this role.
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
  std::optional<won_claim> claim;     ///< set with an arbiter
  std::vector<peer_id> predecessors;  ///< earlier masters that have answered during the start
};
struct deposed {
  step_down cause;
};
struct copying {
  enum class purpose : std::uint8_t { initdb, resync, rejoin };
  purpose reason{};
  role former_role{};
  described_peer source{};  ///< not for `initdb`, which searches for it
};
struct halted {
  replication::role role{};
  replication::phase phase{};
  std::optional<condition> cause{};  ///< none after a clean stop
};

}  // namespace to

using transition =
    std::variant<to::starting, to::bootstrapping, to::following, to::leading, to::deposed, to::copying, to::halted>;

}  // namespace muster::replication
