#include "muster/grid/replication/role_machine.hpp"

namespace muster::replication {

std::optional<role_state> transition(role_state from, role_event happened) noexcept {
  const auto is_in = [&](auto... phases) { return ((from.phase == phases) || ...); };
  const auto only_if = [](bool is_allowed, role next_role, phase next_phase) {
    return is_allowed ? std::optional{role_state{next_role, next_phase}} : std::nullopt;
  };
  const bool is_starting = is_in(phase::asking, phase::copying, phase::storing_role);
  const bool is_new_master = from == role_state{role::master, phase::storing_role};
  const bool is_slave = from.role == role::slave && !is_in(phase::asking, phase::copying);
  const auto follow = [&](phase next) { return only_if(is_slave, role::slave, next); };
  const auto try_again = [&](phase next) { return is_in(phase::refused) ? from : follow(next); };

  // The process is ending, but a write that it has begun may still complete.
  if (is_in(phase::start_refused, phase::failed) && happened != role_event::fail_storage) return from;
  switch (happened) {
    case role_event::ask:
      return only_if(is_in(phase::asking, phase::copying, phase::searching, phase::stepped_down), role::master,
                     phase::asking);
    case role_event::become_master:
      return only_if(is_in(phase::asking, phase::searching), role::master, phase::storing_role);
    case role_event::become_slave:
      return only_if(is_starting || is_in(phase::stepped_down), role::slave, phase::storing_role);
    case role_event::refuse_start: return only_if(is_starting, from.role, phase::start_refused);
    case role_event::copy_at_start: return only_if(is_in(phase::asking), from.role, phase::copying);
    case role_event::copy_while_running:
      return only_if(is_slave || is_in(phase::stepped_down), role::slave, phase::copying);
    case role_event::serve: return only_if(is_new_master, role::master, phase::serving);
    case role_event::serve_read_only: return only_if(is_new_master, role::master, phase::read_only);
    case role_event::step_down:
      return only_if(from.role == role::master && is_in(phase::asking, phase::serving, phase::stepped_down),
                     role::master, phase::stepped_down);
    case role_event::search: return try_again(phase::searching);
    case role_event::open_session: return try_again(phase::opening);
    case role_event::catch_up: return follow(phase::catching_up);
    case role_event::become_active: return only_if(is_in(phase::catching_up), role::slave, phase::active);
    case role_event::be_refused: return follow(phase::refused);
    case role_event::leave_master: return follow(phase::searching);
    case role_event::fail_storage: return role_state{from.role, phase::failed};
  }
  return std::nullopt;
}

}  // namespace muster::replication
