#include "muster/grid/replication/slave/tail_saver.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "muster/grid/replication/journal/diverged_tail.hpp"

namespace muster::grid::replication {

bool tail_saver::begin(serial fork, const self_description& sender, bool given_up) {
  if (shared_.is_saving_file) return true;  // an earlier session is already saving the file, so wait for it
  const change_log& log = shared_.journal.log();
  auto message = fmt::format("this replica drops changes {} to {}, which '{}' does not have", lineage::next(fork),
                             shared_.history().last, sender.name);
  if (log.size() == 0) {
    shared_.report(event_kind::tail_not_saved, shared_.options.name,
                   message + ". They are not saved, because its log does not hold them any more");
    return false;
  }
  if (!log.reaches_back_to(fork)) {
    message += fmt::format("; its log still holds changes {} to {}", log.first(), log.last());
  }
  diverged_tail tail{shared_.options.name, shared_.history(), sender.history.terms.current(), /*entries=*/{}};
  // Copy the whole tail without a size limit, because any change that is not copied would be lost.
  log.copy_after(std::max(fork, serial{log.first().value() - 1}), std::numeric_limits<std::size_t>::max(),
                 tail.entries);
  shared_.effects.tail = save_tail{.suggested_name = tail_file_name(tail),
                                   .content = encode(tail),
                                   .needs_decision = !given_up && may_be_acknowledged(tail)};
  shared_.is_saving_file = true;
  message_ = std::move(message);
  return true;
}

result<void> tail_saver::handle_saved(const result<std::string>& file) {
  const auto message = std::exchange(message_, {});
  if (!file) {
    return fail(file.error().code,
                "this replica keeps its data, because the unreplicated changes that it must drop cannot be saved: {}",
                file.error().message);
  }
  shared_.report(event_kind::tail_saved, shared_.options.name,
                 fmt::format("{}; they are saved in {} ('muster db diverged' shows them and can apply them again)",
                             message, *file));
  return {};
}

}  // namespace muster::grid::replication
