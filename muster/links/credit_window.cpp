#include "muster/links/credit_window.hpp"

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
constexpr std::size_t windows_max = 16'384;

}  // namespace

bytes encode(const progress& value) {
  byte_writer out;
  for (const std::uint64_t field : {value.window, value.count, value.size_bytes, value.capacity}) out.size(field);
  return std::move(out).take();
}

std::optional<progress> decode_progress(byte_view input) {
  byte_reader in{input};
  const progress out{.window = in.size(), .count = in.size(), .size_bytes = in.size(), .capacity = in.size()};
  return in.failed() ? std::nullopt : std::optional{out};
}

std::optional<progress> credit_window::handle_sent(std::size_t size_bytes) noexcept {
  ++sent_.count;
  sent_.size_bytes += size_bytes;
  // Send a mark (a request for credit) after the very first message, because the credit for it reports the mailbox's
  // capacity.
  const bool is_due = marked_.count == 0 || (sent_.count - marked_.count) * marks_per_window >= window_ ||
                      (sent_.size_bytes - marked_.size_bytes) * marks_per_window >= bytes_max;
  if (!is_due) return std::nullopt;
  return marked_ = sent_;
}

std::optional<progress> credit_window::handle_waiting(instant now) noexcept {
  if (!waits_since_) waits_since_ = now;
  if (awaits_credit() && now - *waits_since_ < mark_interval) return std::nullopt;
  waits_since_ = now;
  return marked_ = sent_;
}

instant credit_window::next_mark_at() const noexcept {
  return waits_since_ ? *waits_since_ + mark_interval : instant_never;
}

std::optional<progress> credit_window::mark_last_message() noexcept {
  if (marked_ == sent_ || sent_.count == 0) return std::nullopt;
  return marked_ = sent_;
}

void credit_window::handle_credit(const progress& credit) noexcept {
  if (credit.window != sent_.window || credit.count <= handled_.count || credit.count > sent_.count ||
      credit.size_bytes > sent_.size_bytes) {
    return;
  }
  handled_ = credit;
  window_ = credit.capacity == 0 ? count_max : std::min(credit.capacity, count_max);
  credit_end_ = std::max(credit_end_, handled_.count + window_ + spare_count);
  waits_since_.reset();
}

credit_window* credit_table::find(std::string_view path) {
  if (windows_.empty()) return nullptr;
  const auto found = windows_.find(path);
  return found == windows_.end() ? nullptr : &found->second;
}

credit_window& credit_table::find_or_add(std::string_view path) {
  if (credit_window* const known = find(path)) return *known;
  if (windows_.size() >= windows_max) {
    // The table is full, so evict entries, starting with those that are not waiting for credit. An eviction forgets the
    // actor's unhandled messages, so senders can send another full window.
    boost::unordered::erase_if(windows_, [](const auto& entry) { return !entry.second.awaits_credit(); });
    if (windows_.size() > windows_max / 2) windows_.clear();
    backlog_bytes_ = 0;
    for (const auto& [other_path, other] : windows_) backlog_bytes_ += other.backlog_bytes();
  }
  return windows_.try_emplace(std::string{path}, ++last_number_).first->second;
}

std::optional<progress> credit_table::handle_sent(credit_window& target, std::size_t size_bytes) noexcept {
  backlog_bytes_ += size_bytes + credit_window::overhead_bytes;
  return target.handle_sent(size_bytes);
}

void credit_table::handle_credit(credit_window& target, const progress& credit) noexcept {
  backlog_bytes_ -= target.backlog_bytes();
  target.handle_credit(credit);
  backlog_bytes_ += target.backlog_bytes();
}

std::vector<std::pair<std::string_view, progress>> credit_table::mark_all(instant now) {
  std::vector<std::pair<std::string_view, progress>> marks;
  if (now < next_marks_at_) return marks;
  next_marks_at_ = now + mark_all_interval;
  for (auto& [path, each] : windows_) {
    if (const auto mark = each.mark_last_message()) marks.emplace_back(path, *mark);
  }
  return marks;
}

}  // namespace muster::links
