#include "muster/grid/replication/journal/change_log.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/invariant.hpp"
#include "muster/grid/replication/journal/checksum.hpp"

namespace muster::grid::replication {

result<change_log> change_log::from_entries(std::vector<log_entry> entries, serial last) {
  if (entries.size() > last.value()) {
    return fail(errc::corrupt, "the replication log is corrupt: it holds {} changes, but the database has had only {}",
                entries.size(), last);
  }
  change_log out{serial{last.value() - entries.size()}};
  for (auto& entry : entries) {
    if (entry.number != lineage::next(out.last_)) {
      return fail(
          errc::corrupt,
          "the replication log is corrupt: it has change {} where change {} is expected (the database ends at {})",
          entry.number, lineage::next(out.last_), last);
    }
    out.append(std::move(entry));
  }
  return out;
}

void change_log::copy_after(serial after, std::size_t bytes_max, std::vector<log_entry>& out,
                            std::size_t count_max) const {
  MUSTER_INVARIANT(reaches_back_to(after), "the log still holds the requested changes");
  if (after >= last_) return;
  std::size_t copied_bytes = 0;
  const std::size_t size_before = out.size();
  for (std::size_t i = after.value() + 1 - first().value(); i < entries_.size(); ++i) {
    const std::size_t entry_bytes = entries_[i].change.size_bytes();
    if (out.size() - size_before >= count_max || (out.size() > size_before && copied_bytes + entry_bytes > bytes_max)) {
      return;
    }
    copied_bytes += entry_bytes;
    out.push_back(entries_[i]);
  }
}

std::optional<std::uint64_t> change_log::checksum_of(serial number) const noexcept {
  if (number < first() || number > last_) return std::nullopt;
  return change_checksum(number, entries_[number.value() - first().value()].change.view());
}

void change_log::append(log_entry entry) {
  MUSTER_INVARIANT(entry.number == lineage::next(last_), "the log has no gap");
  last_ = entry.number;
  held_bytes_ += entry.change.size_bytes();
  entries_.push_back(std::move(entry));
}

void change_log::trim_below(serial number) {
  while (!entries_.empty() && entries_.front().number < number) {
    held_bytes_ -= entries_.front().change.size_bytes();
    entries_.pop_front();
  }
}

serial change_log::trim_point(const bounds& limits, const std::vector<log_entry>& added) const {
  std::size_t count = entries_.size() + added.size();
  std::size_t total_bytes = held_bytes_;
  for (const auto& entry : added) {
    total_bytes += entry.change.size_bytes();
  }
  const std::size_t bytes_hard_max = std::max(limits.bytes_max, limits.bytes_hard_max);
  serial keep_from = first();
  for (std::size_t i = 0; i < entries_.size() && keep_from <= limits.always_keep_after; ++i) {
    const bool is_needed = keep_from > limits.keep_after;
    const bool is_over_limit = count > limits.entries_max || total_bytes > limits.bytes_max;
    const bool has_trimmed_enough = i >= added.size() + limits.trim_entries_max;
    if (total_bytes <= bytes_hard_max && (is_needed || !is_over_limit || has_trimmed_enough)) break;
    total_bytes -= entries_[i].change.size_bytes();
    --count;
    keep_from = lineage::next(keep_from);
  }
  return keep_from;
}

}  // namespace muster::grid::replication
