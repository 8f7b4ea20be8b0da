#include "muster/grid/replication/journal/journal.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster::grid::replication {

journal::journal(durable_meta meta, change_log log, const options& options)
    : options_{options}, meta_{std::move(meta)}, log_{std::move(log)} {}

void journal::mark_dirty(instant flush_at) { flush_at_ = flush_at_ ? std::min(*flush_at_, flush_at) : flush_at; }

void journal::advance_acknowledged(serial upto, instant now) {
  MUSTER_INVARIANT(upto <= meta_.history.last, "a change is durable before its caller is answered");
  if (upto > meta_.history.acknowledged) {
    meta_.history.acknowledged = upto;
    mark_dirty(now + options_.idle_flush_delay);
  }
}

void journal::advance_replicated(serial upto, instant now) {
  MUSTER_INVARIANT(upto <= meta_.history.last, "a change is durable here before another replica holds it");
  if (upto > meta_.history.replicated) {
    meta_.history.replicated = upto;
    mark_dirty(now + options_.idle_flush_delay);
  }
}

void journal::remember_replica(const replica_info& replica, instant now) {
  auto& replicas = meta_.known_replicas;
  const auto known = std::ranges::find(replicas, replica.name, &replica_info::name);
  if (known != replicas.end() && *known == replica) return;
  const bool is_transient = known != replicas.end() && options_.is_transient_change &&
                            options_.is_transient_change(known->report, replica.report);
  std::erase_if(replicas, [&](const replica_info& other) { return other.name == replica.name; });
  replicas.push_back(replica);
  if (replicas.size() > options_.known_replicas_max) replicas.erase(replicas.begin());
  if (!is_transient) mark_dirty(now);
}

void journal::forget_replica(const replica_info& replica, instant now) {
  if (std::erase(meta_.known_replicas, replica) != 0) mark_dirty(now);
}

void journal::forget_address(const replica_info& replica, instant now) {
  if (std::ranges::contains(meta_.known_replicas, replica)) remember_replica({replica.name, /*report=*/{}}, now);
}

void journal::mark_term_followed(instant now) {
  // Make the current term permanent, because a slave now depends on it. While `previous_terms` is set, a restart as a
  // slave would remove the term from the history.
  if (!std::exchange(meta_.previous_terms, std::nullopt)) return;
  if (pending_) pending_->after.previous_terms.reset();
  mark_dirty(now);
}

instant journal::flush_due() const noexcept {
  if (!flush_at_ || busy() || !meta_.history.has_database()) return instant_never;
  return *flush_at_;
}

commit journal::begin(commit out, durable_meta after, std::vector<log_entry> entries) {
  MUSTER_INVARIANT(!busy(), "the store gets one step at a time");
  MUSTER_INVARIANT(after.history.acknowledged <= after.history.last, "only durable changes can be acknowledged");
  step new_step;
  new_step.operation = out.operation;
  if (out.operation != commit::kind::replacement_rows) {
    out.meta = encode(after);
    out.log_append = entries;
    new_step.was_dirty = flush_at_.has_value();
    flush_at_.reset();
  }
  new_step.trim_below = out.log_trim_below;
  new_step.after = std::move(after);
  new_step.entries = std::move(entries);
  pending_ = std::move(new_step);
  return out;
}

commit journal::begin_changes(std::vector<log_entry> entries, std::vector<row_write> rows, durable_meta after,
                              serial slaves_need_after) {
  // If another replica is promoted to master, this replica must drop the changes that it alone holds (a
  // `diverged_tail`). The log keeps those changes, so that they can be saved to a file first. The exception is a
  // database that has never been replicated: its log is trimmed as usual.
  const serial replicated = after.history.replicated;
  const bool was_ever_replicated = replicated > serial{0};
  commit out;
  out.operation = commit::kind::changes;
  out.rows = std::move(rows);
  out.log_trim_below =
      log_.trim_point({.entries_max = options_.log_entries_max,
                       .bytes_max = options_.log_bytes_max,
                       .bytes_hard_max = options_.log_bytes_hard_max,
                       .keep_after = was_ever_replicated ? std::min(slaves_need_after, replicated) : slaves_need_after,
                       .always_keep_after = after.history.acknowledged},
                      entries);
  out.log_needed_from = lineage::next(after.history.acknowledged);
  return begin(std::move(out), std::move(after), std::move(entries));
}

commit journal::begin_meta(durable_meta after) {
  commit out;
  out.operation = commit::kind::changes;
  out.log_trim_below = log_.first();
  return begin(std::move(out), std::move(after), {});
}

commit journal::begin_replacement_rows(bool is_first, std::vector<row_write> rows) {
  commit out;
  out.operation = commit::kind::replacement_rows;
  out.replacement_begins = is_first;
  out.rows = std::move(rows);
  return begin(std::move(out), meta_, {});
}

commit journal::begin_replacement_swap(bool is_first, durable_meta after, std::vector<log_entry> recent) {
  commit out;
  out.operation = commit::kind::replacement_swap;
  out.replacement_begins = is_first;
  return begin(std::move(out), std::move(after), std::move(recent));
}

void journal::succeed() {
  MUSTER_INVARIANT(busy(), "an outcome belongs to a step");
  step finished = *std::exchange(pending_, std::nullopt);
  // `meta_` may have advanced while the store was writing, so keep the values that are newer than `finished.after`.
  const serial acknowledged = meta_.history.acknowledged;
  const serial replicated = meta_.history.replicated;
  if (finished.operation != commit::kind::replacement_rows) {
    finished.after.known_replicas = std::move(meta_.known_replicas);
    meta_ = std::move(finished.after);
  }
  switch (finished.operation) {
    case commit::kind::changes: {
      meta_.history.acknowledged = std::max(meta_.history.acknowledged, acknowledged);
      meta_.history.replicated = std::max(meta_.history.replicated, replicated);
      for (auto& entry : finished.entries) {
        log_.append(std::move(entry));
      }
      log_.trim_below(finished.trim_below);
      break;
    }
    case commit::kind::replacement_rows: break;
    case commit::kind::replacement_swap: {
      log_ = change_log{serial{meta_.history.last.value() - finished.entries.size()}};
      for (auto& entry : finished.entries) {
        log_.append(std::move(entry));
      }
      break;
    }
  }
}

void journal::fail(instant now) {
  MUSTER_INVARIANT(busy(), "an outcome belongs to a step");
  const step failed = *std::exchange(pending_, std::nullopt);
  if (failed.was_dirty) {
    flush_at_ = now + options_.idle_flush_delay;  // retry later, because the store has just rejected a write
  }
}

}  // namespace muster::grid::replication
