#include "muster/grid/replication/recovery/rejoin_runner.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/common/peer_search.hpp"

namespace muster::grid::replication {

result<void> rejoin_runner::check_role() const {
  const auto& name = shared_.options.name;
  if (shared_.options.read_only) {
    return fail(errc::conflict, "replica '{}' is read-only and cannot rejoin; restart it without --readonly", name);
  }
  if (shared_.role() == role::master &&
      (shared_.options.has_arbiter || shared_.describe_self().evidence.has_active_slaves)) {
    return fail(errc::conflict,
                "'{}' is the master of other replicas, so it cannot rejoin; first promote one of them{}", name,
                shared_.options.has_arbiter
                    ? ""
                    : ", or run `muster replicas rejoin` for each of them at the master that you want to keep");
  }
  return {};
}

result<void> rejoin_runner::begin(operation_slot::on_done done, instant now) {
  constexpr duration search_time = std::chrono::seconds{2};
  if (auto allowed = check_role(); !allowed) return allowed;
  shared_.operation.begin(operations::rejoin{stage::searching, now, now + search_time}, std::move(done));
  peer_search{}.begin(shared_, now, search_time);
  // Claim the phase `copying` in the search, so that a master with another database is accepted at any configured
  // address, even that of a known replica (see `judge_answer`).
  shared_.effects.search->question.from.phase = phase::copying;
  return {};
}

void rejoin_runner::handle_order(peer_id from, const rejoin& order, const std::optional<replica_info>& own_master,
                                 instant now) {
  if (order.id == last_order_) return answer_order(from, order.id, last_order_outcome_);
  if (!is_serving_master(order.from)) return;
  // If a rejected order is resent, reject it again. It must not run after the operator has seen it fail.
  if (order.id == rejected_order_) return answer_order(from, order.id, rejection_);
  if (const auto free = shared_.operation.check_free(); !free) {
    rejected_order_ = order.id;
    rejection_ = free;
    return answer_order(from, order.id, free);
  }
  last_order_ = order.id;
  last_order_outcome_.reset();
  const auto done = [this, from](const result<void>& outcome) {
    last_order_outcome_ = outcome;
    answer_order(from, last_order_, outcome);
  };
  if (own_master && order.from.history.database != shared_.history().database) {
    return done(fail(errc::conflict, "'{}' follows '{}' in another grid, so this master cannot make it rejoin",
                     shared_.options.name, own_master->name));
  }
  shared_.operation.begin(operations::rejoin{stage::awaiting_idle, now, now + rejoin_stage_timeout}, done);
  running()->masters[order.from.incarnation] = {from, order.from};
  answer_order(from, order.id, std::nullopt);
}

void rejoin_runner::answer_order(peer_id to, uuid order, const std::optional<result<void>>& outcome) const {
  rejoin answer{order, rejoin::step::working, /*text=*/{}, shared_.describe_self()};
  if (outcome) answer.reached = *outcome ? rejoin::step::done : rejoin::step::failed;
  if (outcome && !*outcome) answer.text = outcome->error().message;
  shared_.send(to, std::move(answer), shared_.options.versions.min);
}

void rejoin_runner::handle_description(peer_id from, const self_description& other) {
  if (running() == nullptr || running()->reached != stage::searching) return;
  if (!is_serving_master(other) || other.name == shared_.options.name) return;
  running()->masters.try_emplace(other.incarnation, described_peer{from, other});
}

void rejoin_runner::handle_peer_gone(peer_id peer) {
  if (running() == nullptr) return;
  std::erase_if(running()->masters, [&](const auto& master) { return master.second.from == peer; });
}

std::optional<described_peer> rejoin_runner::advance(bool is_idle, instant now) {
  auto* const progress = running();
  if (progress == nullptr) return std::nullopt;
  if (progress->reached == stage::searching && now >= progress->stage_ends_at) {
    progress->reached = stage::awaiting_idle;
    progress->stage_ends_at = now + rejoin_stage_timeout;
  }
  if (progress->reached != stage::awaiting_idle) {
    if (progress->reached == stage::catching_up) await_master(now);
    return std::nullopt;
  }
  const auto is_ready = may_copy(is_idle, now);
  if (!is_ready) shared_.operation.finish(fail(is_ready.error()));
  if (!is_ready.value_or(false)) return std::nullopt;
  progress->reached = stage::copying;
  progress->stage_ends_at = instant_never;
  return progress->masters.begin()->second;
}

result<bool> rejoin_runner::may_copy(bool is_idle, instant now) const {
  const auto& name = shared_.options.name;
  const operations::rejoin& progress = *running();
  if (progress.masters.size() != 1) {
    return fail(errc::conflict, "'{}' reaches {}", name,
                progress.masters.empty()
                    ? "no master of another name to copy from, so nothing has changed; check that the master is running"
                    : "several masters; run the command at the master that you want to keep");
  }
  if (const auto allowed = check_role(); !allowed) return fail(allowed.error());
  // An in-sync slave rejoins only after it has seen that the master can still write to the arbiter. The rejoin gives
  // the slave a new disk id, and the master acknowledges nothing until it has removed the old id from the arbiter's
  // record.
  const bool may_be_listed =
      shared_.options.has_arbiter && shared_.phase() == phase::active && !shared_.journal.meta().disk.is_none();
  if (may_be_listed && !arbiter_.has_changed_since(progress.began_at)) {
    if (now < std::min(progress.stage_ends_at, progress.began_at + 2 * shared_.options.failover_timeout)) return false;
    return fail(errc::unavailable,
                "'{}' has not rejoined, because the master does not seem able to write to the arbiter, and a rejoin "
                "would block all changes until it can; repair the arbiter first",
                name);
  }
  if (now >= progress.stage_ends_at) {
    return fail(errc::unavailable, "replica '{}' is busy, so the rejoin has not begun; try again", name);
  }
  return is_idle;
}

void rejoin_runner::await_master(instant now) {
  if (shared_.phase() == phase::active) return shared_.operation.finish({});
  if (shared_.phase() != phase::refused && now < running()->stage_ends_at) return;
  const auto found = shared_.state_condition();
  shared_.operation.finish(fail(errc::conflict,
                                "'{}' has copied the master's data, but does not follow it as an active slave: {}",
                                shared_.options.name, found ? shared_.text_of(*found) : "it has not caught up"));
}

}  // namespace muster::grid::replication
