#include "muster/links/pace.hpp"

#include <algorithm>
#include <utility>

#include "muster/base/codec.hpp"

namespace muster::links {
namespace {

constexpr std::uint64_t marks_per_window = 4;
/// How often a blocked sender repeats its mark (its request for credit). The repetition is needed because the other
/// node may drop a mark, or discard the queued credit when it gives up on its direction of the link.
constexpr duration mark_interval = std::chrono::seconds{1};
constexpr duration mark_all_interval = std::chrono::milliseconds{20};
constexpr std::size_t paces_max = 16'384;

}  // namespace

bytes encode(const progress& value) {
  byte_writer out;
  for (const std::uint64_t field : {value.pace, value.count, value.size_bytes, value.capacity}) out.size(field);
  return std::move(out).take();
}

std::optional<progress> decode_progress(byte_view input) {
  byte_reader in{input};
  const progress out{.pace = in.size(), .count = in.size(), .size_bytes = in.size(), .capacity = in.size()};
  return in.failed() ? std::nullopt : std::optional{out};
}

std::optional<progress> pace::handle_sent(std::size_t size_bytes) noexcept {
  ++sent_.count;
  sent_.size_bytes += size_bytes;
  // Send a mark (a request for credit) after the very first message, because the credit for it reports the mailbox's
  // capacity.
  const bool is_due = marked_.count == 0 || (sent_.count - marked_.count) * marks_per_window >= window_ ||
                      (sent_.size_bytes - marked_.size_bytes) * marks_per_window >= bytes_max;
  if (!is_due) return std::nullopt;
  return marked_ = sent_;
}

std::optional<progress> pace::handle_waiting(instant now) noexcept {
  if (!waits_since_) waits_since_ = now;
  if (awaits_credit() && now - *waits_since_ < mark_interval) return std::nullopt;
  waits_since_ = now;
  return marked_ = sent_;
}

std::optional<progress> pace::mark_last_message() noexcept {
  if (marked_ == sent_ || sent_.count == 0) return std::nullopt;
  return marked_ = sent_;
}

void pace::handle_credit(const progress& credit) noexcept {
  if (credit.pace != sent_.pace || credit.count <= handled_.count || credit.count > sent_.count ||
      credit.size_bytes > sent_.size_bytes) {
    return;
  }
  handled_ = credit;
  window_ = credit.capacity == 0 ? count_max : std::min(credit.capacity, count_max);
  credit_end_ = std::max(credit_end_, handled_.count + window_ + spare_count);
  waits_since_.reset();
}

pace* pace_table::find(std::string_view path) {
  if (paces_.empty()) return nullptr;
  const auto found = paces_.find(path);
  return found == paces_.end() ? nullptr : &found->second;
}

pace& pace_table::find_or_add(std::string_view path) {
  if (pace* const known = find(path)) return *known;
  if (paces_.size() >= paces_max) {
    // The table is full, so evict entries, starting with those that are not waiting for credit. An eviction forgets the
    // actor's unhandled messages, so senders can send another full window.
    boost::unordered::erase_if(paces_, [](const auto& entry) { return !entry.second.awaits_credit(); });
    if (paces_.size() > paces_max / 2) paces_.clear();
    backlog_bytes_ = 0;
    for (const auto& [other_path, other] : paces_) backlog_bytes_ += other.backlog_bytes();
  }
  return paces_.try_emplace(std::string{path}, ++last_number_).first->second;
}

std::optional<progress> pace_table::handle_sent(pace& target, std::size_t size_bytes) noexcept {
  backlog_bytes_ += size_bytes + pace::overhead_bytes;
  return target.handle_sent(size_bytes);
}

void pace_table::handle_credit(pace& target, const progress& credit) noexcept {
  backlog_bytes_ -= target.backlog_bytes();
  target.handle_credit(credit);
  backlog_bytes_ += target.backlog_bytes();
}

std::vector<std::pair<std::string_view, progress>> pace_table::mark_all(instant now) {
  std::vector<std::pair<std::string_view, progress>> marks;
  if (now < next_marks_at_) return marks;
  next_marks_at_ = now + mark_all_interval;
  for (auto& [path, each] : paces_) {
    if (const auto mark = each.mark_last_message()) marks.emplace_back(path, *mark);
  }
  return marks;
}

}  // namespace muster::links
