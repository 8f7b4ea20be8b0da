#include "muster/grid/node/state_file_writer.hpp"

#include <utility>

namespace muster::grid::node {

void state_file_writer::store(decltype(host_action::content) action) {
  is_stored_ = true;
  ticket_ = ++shared_.last_ticket;
  shared_.effects.actions.push_back({/*server=*/{}, *ticket_, std::move(action)});
}

bool state_file_writer::handle(const action_done& done) {
  constexpr duration retry_delay = std::chrono::seconds{5};
  if (done.ticket != ticket_) return false;
  ticket_.reset();
  const auto failure = done.failure ? done.failure->message : "";
  if (std::exchange(logged_failure_, failure) != failure && done.failure) {
    shared_.effects.events.push_back(
        event{failure_event_}.with("message", failure + "; check the node's disk (the node retries the write)"));
  }
  if (done.failure) {
    is_stored_ = false;
    retry_at_ = shared_.now + retry_delay;
  }
  return true;
}

}  // namespace muster::grid::node
