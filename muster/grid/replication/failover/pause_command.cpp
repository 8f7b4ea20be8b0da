#include "muster/grid/replication/failover/pause_command.hpp"

#include <utility>

namespace muster::grid::replication {

void pause_command::advance(instant now) {
  if (now >= next_deadline()) finish(fail(record_watch::timeout()));
  if (running_ && !arbiter_.is_calling()) running_->call = arbiter_.call(std::nullopt, now);
}

void pause_command::handle_answer(record_watch::answer_kind kind, instant now) {
  using enum record_watch::answer_kind;
  if (!running_ || running_->call != arbiter_.last_call() || kind == conflict) return;
  if (kind == written) return finish({});
  if (kind == failed) return finish(fail(arbiter_.last_failure()));
  if (const auto usable = check_record(arbiter_.record(), shared_.history()); !usable) return finish(usable);
  grid_record next = *arbiter_.record();
  next.is_paused = running_->pauses;
  running_->call = arbiter_.call(std::move(next), now);
}

void pause_command::finish(const result<void>& outcome) {
  if (!running_) return;
  shared_.complete_command(std::exchange(running_, std::nullopt)->caller, outcome);
  arbiter_.call_soon();  // this command's calls to the arbiter may have delayed the master's renewal
}

}  // namespace muster::grid::replication
