#include "muster/grid/node/server/readiness_gate.hpp"

#include <algorithm>

namespace muster::grid::node {
namespace {

/// How long a withdrawn server stays out of load balancing after the requested delay, or after its restart. The margin
/// covers the time until the replica's next command, and lets the withdrawal expire if that replica has died.
constexpr duration withdrawal_margin = std::chrono::seconds{10};

}  // namespace

void readiness_gate::withdraw(const caller& requester, duration delay) {
  if (delay ==
      duration{}) {  // A zero delay cancels the earlier delays, so that `await_server_ready` can end the withdrawal.
    for (const auto& [time, earlier] : std::exchange(withdrawal_waiters_, {})) shared_.answer(earlier, {});
    withdrawn_until_ = {};
  }
  withdrawal_waiters_.emplace(shared_.now + delay, requester);
  withdrawn_until_ = std::max(withdrawn_until_, shared_.now + delay + withdrawal_margin);
}

void readiness_gate::note_restart() {
  if (is_withdrawn_) withdrawn_until_ = std::max(withdrawn_until_, shared_.now + withdrawal_margin);
}

void readiness_gate::await_ready(const caller& requester) {
  if (!is_pending()) has_failed_ = false;
  waiters_.push_back(requester);
}

void readiness_gate::advance(const std::optional<result<void>>& verdict, bool is_assigned) {
  while (!withdrawal_waiters_.empty() && (withdrawal_waiters_.begin()->first <= shared_.now || !is_assigned)) {
    shared_.answer(withdrawal_waiters_.extract(withdrawal_waiters_.begin()).mapped(), {});
  }
  if (verdict) {
    for (const auto& requester : std::exchange(waiters_, {})) shared_.answer(requester, *verdict);
    if (withdrawal_waiters_.empty()) withdrawn_until_ = *verdict ? instant{} : shared_.now + withdrawal_margin;
  }
  if (!is_assigned) withdrawn_until_ = {};  // the node may erase this server, so leave no deadline behind
  is_withdrawn_ = is_pending() || shared_.now < withdrawn_until_;
}

instant readiness_gate::next_deadline() const noexcept {
  const instant next = withdrawal_waiters_.empty() ? instant_never : withdrawal_waiters_.begin()->first;
  return is_withdrawn_ && !is_pending() ? std::min(next, withdrawn_until_) : next;
}

}  // namespace muster::grid::node
