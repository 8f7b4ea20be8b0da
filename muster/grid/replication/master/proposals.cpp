#include "muster/grid/replication/master/proposals.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::grid::replication {

void proposals::add(ticket id, bytes change) {
  if (change.size() > shared_.options.proposal_bytes_max) {
    shared_.complete(id, fail(errc::limit_exceeded, "this change has {} bytes; at most {} are allowed", change.size(),
                              shared_.options.proposal_bytes_max));
    return;
  }
  if (size() >= shared_.options.proposals_max) {
    shared_.complete(
        id, fail(errc::limit_exceeded, "{} changes are waiting at the master, which is the limit; try again later",
                 shared_.options.proposals_max));
    return;
  }
  if (held_bytes_ + change.size() > shared_.options.proposal_bytes_max) {
    shared_.complete(
        id,
        fail(errc::limit_exceeded,
             "{} bytes of changes are waiting at the master, and {} more would exceed the limit of {}; try again later",
             held_bytes_, change.size(), shared_.options.proposal_bytes_max));
    return;
  }
  held_bytes_ += change.size();
  queued_.push_back({.id = id, .change = std::move(change)});
}

void proposals::add_barrier(ticket id) {
  if (has_queued() || !staged_.empty()) return queued_.push_back({.id = id, .change = {}, .is_barrier = true});
  const serial last = shared_.history().last;
  waiting_.push_back({.id = id, .after = last, .outcome = last, .leadership = leadership_.request()});
}

proposals::batch proposals::stage_batch(std::size_t changes_max, std::size_t bytes_max) {
  MUSTER_INVARIANT(staged_.empty(), "one batch is committed at a time");
  batch out;
  serial last = shared_.history().last;
  std::size_t batch_bytes = 0;
  while (!queued_.empty() && out.entries.size() < changes_max &&
         (out.entries.empty() || batch_bytes + queued_.front().change.size() <= bytes_max)) {
    proposal call = std::move(queued_.front());
    queued_.pop_front();
    const std::size_t change_bytes = call.change.size();
    const std::size_t rows_before = out.rows.size();
    const auto staged =
        call.is_barrier ? result<void>{} : shared_.machine.stage_proposal(lineage::next(last), call.change, out.rows);
    if (out.rows.size() == rows_before) {  // a change without effect gets no serial
      staged_.push_back(
          {call.id, /*after=*/last, staged.transform([&] { return last; }), change_bytes, leadership_.request()});
      continue;
    }
    last = lineage::next(last);
    batch_bytes += call.change.size();
    staged_.push_back({call.id, /*after=*/last, /*outcome=*/last, change_bytes});
    out.entries.push_back({last, shared_bytes{std::move(call.change)}});
  }
  if (out.entries.empty()) batch_succeeded();  // nothing to commit, so nothing can fail
  return out;
}

void proposals::batch_succeeded() {
  for (auto& call : staged_) {
    waiting_.push_back(std::move(call));
  }
  staged_.clear();
}

void proposals::batch_failed(const error& cause) {
  for (auto& call : staged_) {
    // Some calls write nothing: barriers, refused changes, and changes without effect. If such a call came before the
    // batch's first write, the failure does not affect its answer.
    if (call.after == shared_.history().last) {
      waiting_.push_back(std::move(call));
    } else {
      finish(call, fail(cause));
    }
  }
  staged_.clear();
}

void proposals::finish(answer& call, result<serial> outcome) {
  held_bytes_ -= call.change_bytes;
  shared_.complete(call.id, std::move(outcome));
}

std::size_t proposals::release(serial upto) {
  std::size_t answered_count = 0;
  for (; !waiting_.empty() && waiting_.front().after <= upto && waiting_.front().leadership <= leadership_.answered();
       ++answered_count) {
    finish(waiting_.front(), std::move(waiting_.front().outcome));
    waiting_.pop_front();
  }
  return answered_count;
}

void proposals::fail_waiting(serial first, serial last, const std::string& reason) {
  for (; !waiting_.empty() && first <= waiting_.front().after && waiting_.front().after <= last; waiting_.pop_front()) {
    answer& call = waiting_.front();
    finish(call, call.leadership == 0
                     ? fail(errc::outcome_unknown, "the change is stored here, but {}", reason)
                     : fail(errc::unavailable, "the master cannot answer, because its latest data is unconfirmed: {}",
                            reason));
  }
}

void proposals::fail_all(const error& unwritten_error, const error& written_error) {
  for (auto& call : std::exchange(queued_, {})) shared_.complete(call.id, fail(unwritten_error));
  const auto fail_call = [&](const answer& call) {
    shared_.complete(call.id, fail(call.leadership == 0 ? written_error : unwritten_error));
  };
  std::ranges::for_each(std::exchange(staged_, {}), fail_call);
  std::ranges::for_each(std::exchange(waiting_, {}), fail_call);
  held_bytes_ = 0;
}

}  // namespace muster::grid::replication
