#pragma once

#include <cstdint>
#include <optional>

#include "muster/grid/replication/protocol/messages.hpp"

/// The state machine of a replica's role. It is the same at a start and later, with an arbiter and without. The parts
/// of a replica decide when an event happens, and only `transition` says what follows from it.
namespace muster::replication {

/// A process begins in the phase `asking`, with the role that `role_at_start` gives.
struct role_state {
  replication::role role{};
  replication::phase phase{phase::asking};

  friend bool operator==(const role_state&, const role_state&) = default;
};

enum class role_event : std::uint8_t {
  // Starting in a role:
  ask,  ///< asks the others whether it may be the master
  become_master,
  become_slave,
  refuse_start,
  // Copying another replica's database:
  copy_at_start,
  copy_while_running,
  // Leading:
  serve,
  serve_read_only,
  step_down,  ///< the only way out of `serving`, for whatever reason
  // Following:
  search,
  open_session,
  catch_up,
  become_active,
  be_refused,
  leave_master,  ///< in order to be promoted
  // At any time:
  fail_storage,
};

/// Returns nothing if the event cannot happen in this state.
[[nodiscard]] std::optional<role_state> transition(role_state from, role_event happened) noexcept;

}  // namespace muster::replication
