// How a server leaves its groups before a restart, and shows afterwards that it serves.

#include <algorithm>
#include <utility>

#include "muster/grid/node/server.hpp"

namespace muster::grid_node {
namespace {

/// A withdrawal lasts this long beyond what it is needed for. So it bridges the time to the replica's next command, and
/// ends if that replica has died.
constexpr duration withdrawal_margin = std::chrono::seconds{10};

}  // namespace

void server::handle(const node_protocol::withdraw_server& command, const caller& requester) {
  const auto delay = is_running() ? std::clamp<duration>(command.delay, {}, std::chrono::hours{24}) : duration{};
  withdrawal_waiters_.emplace(shared_.now + delay, requester);
  withdrawn_until_ = std::max(withdrawn_until_, shared_.now + delay + deactivation_timeout_ + withdrawal_margin);
}

void server::handle(const node_protocol::prove_server& /*command*/, const caller& requester) {
  if (proof_waiters_.empty()) has_failed_in_proof_ = false;
  proof_waiters_.push_back(requester);
  if (!is_running()) is_start_requested_ = true;
}

void server::advance_proof() {
  while (!withdrawal_waiters_.empty() && (withdrawal_waiters_.begin()->first <= shared_.now || !desired_plan_)) {
    shared_.answer(withdrawal_waiters_.extract(withdrawal_waiters_.begin()).mapped(), {});
  }
  if (const auto verdict = proof_waiters_.empty() ? std::nullopt : proof_verdict()) {
    for (const auto& requester : std::exchange(proof_waiters_, {})) shared_.answer(requester, *verdict);
    if (withdrawal_waiters_.empty()) withdrawn_until_ = *verdict ? instant{} : shared_.now + withdrawal_margin;
  }
  if (!desired_plan_) withdrawn_until_ = {};  // a server that the node forgets must have no deadline
  condition_.is_withdrawn = !proof_waiters_.empty() || shared_.now < withdrawn_until_;
}

std::optional<result<void>> server::proof_verdict() const {
  const auto failed = [](const std::string& cause) { return result<void>{fail(errc::unavailable, "{}", cause)}; };
  if (!desired_plan_) return may_start();
  if (is_disabled_ || shared_.drained_at) return result<void>{};
  if (has_failed_in_proof_ || state_ == state::activation_timed_out) {
    if (output_ticket_ != 0) return std::nullopt;  // the report before the answer should have the error output
    return failed(condition_.last_failure.cause);
  }
  if (auto allowed = may_start(); !allowed) return allowed;
  if (state_ == state::inactive && !is_start_requested_) {
    return failed(install_failure_.empty() ? "it has ended" : install_failure_);
  }
  if (state_ != state::active || shared_.now < *activation_time_ + start_period) return std::nullopt;
  if (!has_binding_check() || (checking_.has_passed && checking_.failure_count == 0)) return result<void>{};
  if (condition_.check_failure.empty() || is_warming_up()) return std::nullopt;
  return failed("it fails its check: " + condition_.check_failure);
}

instant server::proof_deadline() const noexcept {
  instant next = withdrawal_waiters_.empty() ? instant_never : withdrawal_waiters_.begin()->first;
  if (proof_waiters_.empty()) return condition_.is_withdrawn ? std::min(next, withdrawn_until_) : next;
  // Afterwards each check advances the proof.
  const bool is_young = state_ == state::active && shared_.now < *activation_time_ + start_period;
  return is_young ? std::min(next, *activation_time_ + start_period) : next;
}

}  // namespace muster::grid_node
