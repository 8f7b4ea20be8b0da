#include "muster/grid/replication/states/following.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {

void following::enter(instant now) {
  follower_.start(now);
  if (shared_.options.has_arbiter) election_.emplace(shared_, arbiter_, follower_, entry_.election_backoff_end, now);
}

void following::advance(instant now) {
  const auto* switchover = shared_.operation.get<operations::switchover>();
  if (switchover != nullptr && phase() == phase::active) {
    // This former master follows a master again, so finish the switchover, even if that master is not the chosen
    // successor. A timeout would leave the outcome unknown, and the command's retry would then depose that master.
    const auto master = shared_.memory.last_master.value_or("");
    shared_.operation.finish(master == switchover->successor
                                 ? result<void>{}
                                 : fail(errc::conflict,
                                        "'{}' has handed over to '{}', but '{}' has become the master meanwhile",
                                        shared_.options.name, switchover->successor, master));
  }
  auto* promotion = shared_.operation.get<operations::promotion>();
  if (promotion != nullptr && !std::exchange(promotion->has_begun, true)) begin_promotion(promotion->reason, now);
  if (election_) election_->advance(now);
  follower_.resume_writes(now);
}

void following::begin_promotion(election_reason reason, instant now) {
  if (election_) {
    shared_.operation.set_deadline(now + shared_.options.handover_timeout, record_watch::timeout());
    return election_->begin_promotion();
  }
  using cause = to::starting::cause;
  follower_.stand_for_master();
  // After a switchover, do not ask the other replicas first. None of them can be ahead, and a replica that does not
  // answer would delay the callers.
  leave(to::starting{.as = reason == election_reason::switchover ? cause::designation : cause::promotion,
                     .force = reason == election_reason::forced});
}

void following::handle_arbiter_answer(record_watch::answer_kind kind, instant now) {
  auto won = election_->handle_answer(kind, now);
  if (!won) return;
  // A rejoin that is still waiting must end now. It would otherwise go on later, and depose the new master.
  if (shared_.operation.get<operations::promotion>() == nullptr) {
    shared_.operation.cancel_for_promotion();
    shared_.operation.begin(operations::promotion{});
  }
  shared_.operation.set_deadline(instant_never);
  leave(to::starting{.as = to::starting::cause::designation, .claim = std::move(won)});
}

void following::handle_message(peer_id from, message& received, instant now) {
  if (auto* changes = std::get_if<append>(&received)) return follower_.handle_append(from, std::move(*changes), now);
  if (auto* chunk = std::get_if<snapshot_chunk>(&received)) {
    follower_.handle_snapshot_chunk(from, std::move(*chunk), now);
  }
  if (const auto* answer = std::get_if<description>(&received)) follower_.handle_description(from, *answer, now);
  if (const auto* granted = std::get_if<opened>(&received)) follower_.handle_opened(from, *granted, now);
  if (const auto* denied = std::get_if<refused>(&received)) follower_.handle_refused(from, *denied, now);
  if (const auto* ended = std::get_if<closed>(&received)) handle_closed(from, *ended, now);
}

void following::handle_closed(peer_id from, const closed& received, instant now) {
  if (!follower_.handle_closed(from, received, now) || received.reason != refusal::handed_over) return;
  // The master has resigned in favour of this replica, so the promotion replaces any running operation. If that
  // operation is this replica's own switchover, report success: its successor took over, and is handing the role
  // straight back.
  if (shared_.operation.get<operations::switchover>() != nullptr) shared_.operation.finish({});
  shared_.operation.cancel_for_promotion();
  shared_.operation.begin(operations::promotion{election_reason::switchover});
}

void following::stop(refusal reason, const error& cause) {
  role_state::stop(reason, cause);
  follower_.stop();
}

instant following::next_deadline() const {
  return std::min(follower_.next_deadline(), election_ ? election_->next_deadline() : instant_never);
}

}  // namespace muster::grid::replication
