#include "muster/grid/replication/common/operation.hpp"

#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::grid::replication {

void operation_slot::begin(operation next, on_done done) {
  MUSTER_INVARIANT(is_free(), "a replica runs one operation at a time");
  running_ = entry{std::move(next), std::move(done)};
}

void operation_slot::finish(const result<void>& outcome) {
  if (const auto ended = std::exchange(running_, std::nullopt); ended && ended->done) ended->done(outcome);
}

void operation_slot::cancel_for_promotion() {
  if (get<operations::rejoin>() == nullptr) return finish(fail(interruption()));
  finish(fail(errc::conflict, "the rejoin of '{}' is cancelled, because that replica is being promoted", name_));
}

void operation_slot::set_deadline(instant deadline, error timeout) {
  running_->deadline = deadline;
  running_->timeout = std::move(timeout);
}

void operation_slot::expire(instant now) {
  if (running_ && now >= running_->deadline) finish(fail(running_->timeout));
}

result<void> operation_slot::check_free() const {
  if (is_free()) return {};
  if (const auto* switchover = std::get_if<operations::switchover>(&running_->progress)) {
    return fail(busy_with(fmt::format("a switchover to '{}'", switchover->successor)));
  }
  if (std::holds_alternative<operations::promotion>(running_->progress)) return fail(busy_with("its promotion"));
  return fail(busy_with(std::holds_alternative<operations::rejoin>(running_->progress) ? "a rejoin" : "a bootstrap"));
}

error operation_slot::busy_with(std::string_view activity) const {
  return {errc::conflict, fmt::format("replica '{}' is busy with {}; try again", name_, activity)};
}

error operation_slot::interruption() const {
  return {errc::outcome_unknown, fmt::format("replica '{}' has stopped or changed its role during the command, so the "
                                             "outcome is unknown; see `muster replicas list`",
                                             name_)};
}

}  // namespace muster::grid::replication
