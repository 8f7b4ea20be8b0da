#include "sim/replicas/disk.hpp"

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "sim/digest.hpp"

namespace muster::sim::replicas {

using kind = grid::replication::commit::kind;

void disk_image::write(const grid::replication::row_write& row) {
  const std::pair key{row.table, row.key};
  const auto found = rows.find(key);
  if (found != rows.end()) {
    rows_digest -= digest_of_row(row.table, row.key, found->second);
    if (!row.value) {
      rows.erase(found);
      return;
    }
    found->second = *row.value;
  } else if (row.value) {
    rows.emplace(key, *row.value);
  } else {
    return;
  }
  rows_digest += digest_of_row(row.table, row.key, *row.value);
}

void disk::report_violation(std::string message) {
  if (contract_violation_.empty()) contract_violation_ = std::move(message);
}

void disk::check(const grid::replication::commit& step) {
  // A *replacement* is a snapshot that is written in steps. Its last step swaps it in for the disk's whole content.
  if (step.operation != kind::changes) {
    if (!replacement_ && !step.replacement_begins) {
      report_violation("a step continues a replacement that was never begun");
    }
    if (step.operation == kind::replacement_rows && !step.log_append.empty()) {
      report_violation("a step that only adds rows to a replacement carries log entries");
    }
  }
  if (step.operation != kind::replacement_rows && step.meta.empty()) {
    report_violation("a step that becomes durable carries no meta");
  }
  std::uint64_t last = durable_.log.empty() || step.operation != kind::changes ? 0 : durable_.log.rbegin()->first;
  for (const grid::replication::log_entry& entry : step.log_append) {
    if (last != 0 && entry.number.value() != last + 1) {
      report_violation(fmt::format("log entry {} follows log entry {}", entry.number, last));
    }
    last = entry.number.value();
  }
}

result<void> disk::commit(grid::replication::commit&& step) {
  MUSTER_INVARIANT(!pending_, "the driver settles each step before the next commit");
  check(step);
  if (fault_ == fault::full) {
    if (step.operation != kind::changes) replacement_.reset();
    return fail(errc::storage_full, "the simulated disk is full");
  }
  if (fault_ == fault::broken) {
    fault_ = fault::none;
    if (step.operation != kind::replacement_rows && (replacement_ || step.operation == kind::changes)) {
      pending_ = std::move(step);
    }
    return fail(errc::io_error, "the simulated disk has failed");
  }
  if (step.operation == kind::changes) {
    pending_ = std::move(step);
    return {};
  }
  if (step.replacement_begins || !replacement_) replacement_.emplace();
  for (const grid::replication::row_write& row : step.rows) {
    replacement_->write(row);
  }
  if (step.operation == kind::replacement_swap) {
    step.rows.clear();
    pending_ = std::move(step);
  }
  return {};
}

void disk::settle() {
  if (!pending_) return;
  if (pending_->operation == kind::replacement_swap) {
    durable_ = std::move(*replacement_);
    replacement_.reset();
  }
  for (const grid::replication::row_write& row : pending_->rows) {
    durable_.write(row);
  }
  for (grid::replication::log_entry& entry : pending_->log_append) {
    durable_.log.insert_or_assign(entry.number.value(), std::move(entry.change));
  }
  durable_.log.erase(durable_.log.begin(), durable_.log.lower_bound(pending_->log_trim_below.value()));
  // A store that is short of space may also erase the log entries below `log_needed_from`. To simulate a store that
  // does so only sometimes, erase them whenever that number is odd.
  if (const std::uint64_t needed = pending_->log_needed_from.value(); needed % 2 == 1) {
    durable_.log.erase(durable_.log.begin(), durable_.log.lower_bound(needed));
  }
  durable_.meta = std::move(pending_->meta);
  pending_.reset();
}

bool disk::crash(prng& random) {
  const bool survives = pending_.has_value() && random.chance(1, 2);
  if (survives) settle();
  pending_.reset();
  replacement_.reset();
  return survives;
}

result<void> disk::load(grid::replication::load_visitor& visitor) {
  if (durable_.meta.empty()) return {};
  if (auto visited = visitor.meta(durable_.meta); !visited) return visited;
  for (const auto& [key, value] : durable_.rows) {
    if (auto visited = visitor.row(key.first, key.second, value); !visited) return visited;
  }
  for (const auto& [number, change] : durable_.log) {
    if (auto visited = visitor.log(grid::lineage::serial{number}, change.view()); !visited) return visited;
  }
  return {};
}

}  // namespace muster::sim::replicas
