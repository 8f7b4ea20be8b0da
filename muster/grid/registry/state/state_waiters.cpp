#include "muster/grid/registry/state/state_waiters.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::registry {

void state_waiters::add(condition holds, instant deadline, done then) {
  waiters_.push_back({std::move(holds), deadline, std::move(then)});
}

void state_waiters::turn(instant now) {
  for (auto& one : std::exchange(waiters_, {})) {
    if (is_closed_) {
      one.then(fail(errc::unavailable, "this replica is shutting down"));
    } else if (now >= one.deadline || one.holds()) {
      one.then({});
    } else {
      waiters_.push_back(std::move(one));
    }
  }
}

instant state_waiters::next_deadline() const noexcept {
  return waiters_.empty() ? instant_never : std::ranges::min_element(waiters_, {}, &waiter::deadline)->deadline;
}

}  // namespace muster::grid::registry
