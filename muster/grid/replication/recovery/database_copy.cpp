#include "muster/grid/replication/recovery/database_copy.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/ranges.h>

#include "muster/grid/replication/checks/copy_checks.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

database_copy::database_copy(shared_state& shared, std::string source_name, instant now)
    : shared_{shared}, occasion_{occasion::at_start}, source_name_{std::move(source_name)} {
  search(now);
}

database_copy::database_copy(shared_state& shared, const peer_search::answer& source, instant now)
    : shared_{shared}, occasion_{occasion::while_running}, source_name_{source.replica.name} {
  open_session(source.from, now);
}

void database_copy::enter(stage next, instant deadline) noexcept {
  MUSTER_INVARIANT(stage_ != stage::ended, "a copy has one outcome");
  stage_ = next;
  deadline_ = deadline;
}

instant database_copy::next_deadline() const noexcept {
  return std::min(deadline_, stage_ == stage::receiving ? acknowledgement_due_ : search_.deadline());
}

void database_copy::advance(instant now) {
  if (stage_ == stage::receiving && shared_.is_store_idle()) store_next_chunk();
  if (now < next_deadline()) return;
  switch (stage_) {
    case stage::backing_off: return search(now);
    case stage::searching: return choose_source(now);
    case stage::opening: return lose_source("it does not answer", now);
    case stage::receiving:
      if (now < deadline_) return acknowledge(now);
      close(refusal::missed_bound, fmt::format("'{}' has waited too long for the snapshot", shared_.options.name));
      return lose_source("it has stopped responding", now);
    case stage::saving_tail:
    case stage::storing:
    case stage::installing:
    case stage::ended: return;
  }
}

// --- Finding the source ---

void database_copy::search(instant now) {
  enter(stage::searching);
  search_.begin(shared_, now, shared_.options.search_timeout);
}

bool database_copy::is_source(const self_description& other) const {
  return other.name == source_name_ || (source_name_ == shared_.options.master_name && is_serving_master(other));
}

void database_copy::handle_description(peer_id from, const description& received, instant now) {
  search_.handle_description(from, received, now);
  const auto& other = received.from;
  // Shorten the search once the source has answered, unless the answer comes from a former master with the source's
  // name. In that case, keep waiting for its successor.
  const bool is_old_master =
      other.phase == phase::stepped_down || (other.role == role::slave && source_name_ == shared_.options.master_name);
  if (is_source(other) && !is_old_master) search_.end_by(now + shared_.options.search_grace);
}

void database_copy::choose_source(instant now) {
  search_.cancel();
  const auto rank = [](const self_description& other) {
    return std::tuple{is_serving_master(other), other.history.terms.current().number, other.history.last};
  };
  std::vector<std::string> names;
  const peer_search::answer* best = nullptr;
  for (const auto& answer : search_.answers()) {
    if (is_source(answer.replica) && (best == nullptr || rank(answer.replica) > rank(best->replica))) best = &answer;
    names.push_back(answer.replica.name);
  }
  if (best != nullptr) return open_session(best->from, now);
  const auto others = names.empty() ? "no other replica answers either"
                                    : fmt::format("answers came from '{}'", fmt::join(names, "', '"));
  retry_or_give_up(fmt::format("no replica named '{}' answers ({}). Nothing has changed", source_name_, others), now);
}

// --- Opening the session ---

void database_copy::open_session(peer_id source, instant now) {
  MUSTER_INVARIANT(shared_.phase() == phase::copying, "a replica leaves its role before it copies a database");
  source_ = source;
  enter(stage::opening, now + shared_.options.open_timeout);
  shared_.send(source, open{.attempt = attempt_, .purpose = open_purpose::copy, .from = shared_.describe_self()});
}

bool database_copy::is_awaited(std::uint64_t attempt, peer_id from) const noexcept {
  return stage_ == stage::opening && attempt == attempt_ && from == source_;
}

bool database_copy::is_in_session(session_id id, peer_id from) const noexcept {
  return session_ && session_->session == id && from == source_;
}

void database_copy::handle_refused(peer_id from, const refused& received, instant now) {
  if (!is_awaited(received.attempt, from)) return;
  if (received.reason == refusal::not_ready) return retry_or_give_up(received.message, now);
  give_up(received.reason, received.message);
}

void database_copy::handle_opened(peer_id from, const opened& received, instant now) {
  if (is_in_session(received.session, from)) return;
  if (!is_awaited(received.attempt, from)) return shared_.decline_session(from, received.session);
  session_ = received;
  const auto& source = received.from;
  if (const auto recent = shared_.check_release(source.name, source.report); !recent) {
    return give_up(refusal::no_common_version, recent.error().message);
  }
  if (!common_version(shared_.options.versions, {received.version, received.version})) {
    return give_up(refusal::no_common_version, no_common_version_message(shared_.describe_self(), source));
  }
  if (received.plan != catch_up_plan::snapshot || !source.history.has_database()) {
    return give_up(refusal::cannot_apply,
                   fmt::format("cannot copy the database of replica '{}', because it offers no snapshot", source.name));
  }
  replicas_ = received.replicas.replicas;
  replicas_.push_back({source.name, source.report});
  receiver_.emplace(shared_, source);
  const auto found = lineage::compare(shared_.history(), source.history);
  const bool has_tail = found.has_same_database() && shared_.history().last > found.fork;
  // If the source's database was restored or started with --force, the operator has already chosen to discard the
  // changes that the source lacks.
  const bool given_up = found.lag_cause != lineage::lag_cause::by_promotion;
  if (has_tail && tail_.begin(found.fork, source, given_up)) return enter(stage::saving_tail);
  continue_receiving(now);
}

void database_copy::handle_tail_saved(const result<std::string>& file, instant now) {
  if (const auto saved = tail_.handle_saved(file); !saved) return give_up(refusal::storage, saved.error().message);
  continue_receiving(now);
}

// --- Receiving the snapshot ---

void database_copy::continue_receiving(instant now) {
  enter(stage::receiving, now + shared_.options.catch_up_timeout);
  if (!session_) return lose_source(session_end_, now);
  acknowledge(now);
}

void database_copy::acknowledge(instant now) {
  acknowledgement_due_ = now + 2 * shared_.options.resend_interval;
  shared_.send(source_, snapshot_received{session_->session, receiver_->next_index()}, session_->version);
}

void database_copy::handle_snapshot_chunk(peer_id from, snapshot_chunk received, instant now) {
  if (!is_in_session(received.session, from)) return;
  if (!receiver_->offer(std::move(received))) acknowledge(now);
}

void database_copy::store_next_chunk() {
  const auto chunk = receiver_->take_next();
  if (!chunk) return;
  auto step = receiver_->begin_commit(*chunk, meta_after(chunk->history));
  if (!step) {
    shared_.report(event_kind::apply_failed, session_->from.name, step.error().message);
    return give_up(refusal::cannot_apply, step.error().message);
  }
  enter(chunk->is_last ? stage::installing : stage::storing);
  shared_.begin_write(write_purpose::data, *std::move(step));
}

durable_meta database_copy::meta_after(const history& copied) const {
  durable_meta out = shared_.journal.meta();
  const bool is_running = occasion_ == occasion::while_running;
  const role next_role = is_running && restores_lost_master(out, copied) ? role::master : role::slave;
  out.last_role = next_role;
  if (is_running || shared_.options.has_arbiter) out.appointed = shared_.persisted_role_for(next_role);
  out.disk = {};  // clear the disk id, because the arbiter's record lists it for the old data
  return out;
}

void database_copy::handle_committed(const result<void>& stored, instant now) {
  if (!stored) {
    return give_up(refusal::storage, fmt::format("'{}' cannot store the data of '{}': {}", shared_.options.name,
                                                 source_name_, stored.error().message));
  }
  receiver_->mark_stored();
  if (stage_ == stage::storing) return continue_receiving(now);
  receiver_->install();
  if (session_) acknowledge(now);
  session_.reset();
  shared_.storage_refusal.reset();
  enter(stage::ended);
  outcome_ = result<void>{};
}

// --- Failures ---

void database_copy::handle_closed(peer_id from, const closed& received, instant now) {
  if (is_in_session(received.session, from)) lose_source(received.message, now);
}

void database_copy::handle_peer_gone(peer_id peer, instant now) {
  search_.handle_peer_gone(peer);
  if (peer == source_ && (session_ || stage_ == stage::opening)) lose_source("its connection broke", now);
}

void database_copy::close(refusal reason, const std::string& text) {
  if (session_) shared_.send(source_, closed{session_->session, reason, text}, session_->version);
  session_.reset();
}

void database_copy::lose_source(const std::string& cause, instant now) {
  session_.reset();
  session_end_ = cause;
  if (stage_ != stage::opening && stage_ != stage::receiving) return;
  retry_or_give_up(fmt::format("'{}' did not finish sending its database: {}", source_name_, cause), now);
}

void database_copy::retry_or_give_up(const std::string& text, instant now) {
  const std::uint64_t attempts_max = occasion_ == occasion::at_start ? 3 : 1;
  if (attempt_ == attempts_max) return give_up(refusal::session_unwanted, text);
  const auto delay = shared_.options.retry_delay_min * static_cast<duration::rep>(attempt_++);
  enter(stage::backing_off, now + shared_.jittered(delay));
}

void database_copy::cancel() {
  if (!outcome_) {
    give_up(refusal::session_unwanted,
            fmt::format("replica '{}' has cancelled the transfer of the database", shared_.options.name));
  }
}

void database_copy::give_up(refusal reason, const std::string& text) {
  close(reason, text);
  enter(stage::ended);
  outcome_ = fail(errc::unavailable, "{}", text);
}

}  // namespace muster::grid::replication
