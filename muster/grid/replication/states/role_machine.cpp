#include "muster/grid/replication/states/role_machine.hpp"

#include <utility>

#include "muster/base/overloaded.hpp"

namespace muster::grid::replication {

role_machine::role_machine(const replica_parts& parts)
    : parts_{parts}, state_{std::in_place_type<halted>, parts, to::halted{}}, current_{&std::get<halted>(state_)} {
  parts.shared.show_state_of(*this);
}

void role_machine::become(transition next, instant now) {
  MUSTER_INVARIANT(!parts_.shared.is_writing(), "a state ends only after its write");
  std::visit(overloaded{[&](to::starting& entry) { current_ = &state_.emplace<starting>(parts_, std::move(entry)); },
                        [&](to::bootstrapping& entry) { current_ = &state_.emplace<bootstrapping>(parts_, entry); },
                        [&](to::following& entry) { current_ = &state_.emplace<following>(parts_, entry); },
                        [&](to::leading& entry) { current_ = &state_.emplace<leading>(parts_, std::move(entry), now); },
                        [&](to::deposed& entry) { current_ = &state_.emplace<deposed>(parts_, std::move(entry), now); },
                        [&](to::copying& entry) { current_ = &state_.emplace<copying>(parts_, std::move(entry)); },
                        [&](to::halted& entry) { current_ = &state_.emplace<halted>(parts_, std::move(entry)); }},
             next);
  current_->enter(now);
}

bool role_machine::settle(instant now) {
  bool has_changed = false;
  for (; is_leaving() && !parts_.shared.is_writing(); has_changed = true) {
    become(halt_ ? *std::exchange(halt_, std::nullopt) : *current_->requested_transition(), now);
  }
  return has_changed;
}

void role_machine::halt(to::halted end, refusal reason, const error& cause, instant now) {
  halt_ = std::move(end);
  parts_.shared.is_saving_file = false;  // do not wait for a file that is being saved, because nothing will need it
  current_->stop(reason, cause);
  settle(now);
}

}  // namespace muster::grid::replication
