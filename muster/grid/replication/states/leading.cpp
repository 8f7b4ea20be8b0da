#include "muster/grid/replication/states/leading.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::replication {

leading::leading(const replica_parts& parts, to::leading entry, instant now)
    : role_state{parts},
      predecessors_{std::move(entry.predecessors)},
      search_{shared_, shipper_, now},
      in_sync_{entry.claim ? in_sync_set{shared_, shipper_, entry.claim->claim, entry.claim->called_at}
                           : in_sync_set{shared_, shipper_}},
      renewal_{entry.claim ? std::optional{record_renewal{shared_, arbiter_, leader_, in_sync_, *entry.claim}}
                           : std::nullopt} {}

void leading::enter(instant now) {
  leader_.start(now);
  // Announce the new term to earlier masters at once, because they still accept changes that they will have to drop.
  for (const peer_id peer : predecessors_) shared_.send(peer, description{.round = 0, .from = shared_.describe_self()});
  if (shared_.operation.get<operations::rejoin>() != nullptr) shared_.operation.cancel_for_promotion();
  shared_.operation.finish({});  // completes the promotion or bootstrap that made this replica the master
}

void leading::advance(instant now) {
  if (orders_.advance(now)) search_.hurry(now);
  leader_.advance(now);
  if (const auto successor = renewal_ ? renewal_->successor() : std::nullopt) {
    return resign(search_.become_slave(fmt::format("'{}' has taken over", *successor)));
  }
  auto* promotion = shared_.operation.get<operations::promotion>();
  if (promotion != nullptr && !std::exchange(promotion->has_begun, true)) {
    renewal_ ? renewal_->request_confirmation(now) : shared_.operation.finish({});
  }
  switchover_.advance(now);
  if (!renewal_) return;
  renewal_->advance(now);
  leader_.advance(now);  // again, because `renewal_` may have just confirmed or doubted the leadership
}

void leading::observe(const self_description& other, instant now) {
  const auto cause = search_.observe(other, now);
  if (!cause) return;
  if (!cause->becomes_slave) shared_.report(event_kind::stepped_down, other.name, cause->reason);
  resign(*cause);
}

void leading::resign(const step_down& cause) {
  stepped_down_ = conditions::stepped_down{cause.reason};
  stop(cause.becomes_slave ? refusal::not_master : refusal::stepped_down, {errc::not_master, cause.reason});
  // Fail the running operation, unless it is a switchover in which this master is already resigning. A rejoin also
  // continues, because it is the remedy for a master that has met another master.
  if (shared_.operation.get<operations::rejoin>() == nullptr && !switchover_.is_resigning()) {
    shared_.operation.finish(fail(shared_.operation.interruption()));
  }
  cause.becomes_slave ? leave(to::starting{}) : leave(to::deposed{cause});
}

void leading::handle_arbiter_answer(record_watch::answer_kind kind, instant now) {
  const auto outcome = renewal_->handle_answer(kind, now);
  if (!outcome) return;
  if (shared_.operation.get<operations::promotion>() != nullptr) shared_.operation.finish(*outcome);
  switchover_.handle_confirmation(*outcome, now);
}

void leading::handle_committed(write_purpose purpose, const result<void>& outcome, instant now) {
  if (purpose == write_purpose::data) return leader_.handle_committed(outcome, now);
  if (!switchover_.handle_resignation_stored(outcome, now)) return;
  orders_.interrupt();
  leave(to::starting{.election_backoff_end = now + shared_.options.failover_timeout / 2});
}

void leading::stop(refusal reason, const error& cause) {
  leader_.stop(reason, cause);
  orders_.interrupt();
}

instant leading::next_deadline() const {
  return std::min(
      {leader_.next_deadline(), orders_.next_deadline(), renewal_ ? renewal_->next_deadline() : instant_never});
}

phase leading::phase() const {
  if (stepped_down_) return phase::stepped_down;
  return shared_.options.read_only ? phase::read_only : phase::serving;
}

std::optional<condition> leading::condition() const {
  if (stepped_down_) return stepped_down_;
  return in_sync_.unconfirmed();
}

std::optional<error> leading::reason_to_refuse_changes() const {
  if (in_sync_.unconfirmed()) return error{errc::not_master, shared_.text_of(*in_sync_.unconfirmed())};
  return switchover_.reason_to_refuse_changes();
}

}  // namespace muster::grid::replication
