#include "muster/grid/agent/knowledge_file.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/grid/replication/checksum.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/file.hpp"

namespace muster::agent_runtime {
namespace {

constexpr std::uint8_t knowledge_format = 1;
constexpr std::size_t knowledge_bytes_max = std::size_t{1} << 30U;
constexpr std::size_t knowledge_checksum_bytes = 8;
/// A grid that changes all the time then makes each agent write less than 1 GB a day.
constexpr duration rest_per_saved_byte = std::chrono::microseconds{100};
constexpr duration save_rest_max = std::chrono::minutes{5};

bytes checksum_of(byte_view content) {
  bytes out;
  for (auto sum = replication::named_checksum("knowledge", content); out.size() < knowledge_checksum_bytes;
       sum >>= 8U) {
    out.push_back(static_cast<std::uint8_t>(sum));
  }
  return out;
}

result<agents::stored_knowledge> decode_file(byte_view whole) {
  if (whole.size() <= knowledge_checksum_bytes) return fail(errc::corrupt, "it is too short");
  const auto content = whole.first(whole.size() - knowledge_checksum_bytes);
  if (!std::ranges::equal(checksum_of(content), whole.last(knowledge_checksum_bytes))) {
    return fail(errc::corrupt, "it has a wrong checksum");
  }
  if (content.front() != knowledge_format) return fail(errc::incompatible, "a later release has written it");
  return agents::decode_stored_knowledge(content.subspan(1));
}

}  // namespace

std::optional<agents::stored_knowledge> knowledge_file::load() const {
  auto stored = os::read_file(file_, knowledge_bytes_max).and_then(decode_file);
  if (stored) return *std::move(stored);
  if (stored.error().code != errc::not_found) {
    log_.write(event{severity::warning, "knowledge_not_stored"}.with(
        "message", fmt::format("'{}' is ignored: {}", file_.string(), stored.error().message)));
  }
  return std::nullopt;
}

void knowledge_file::remove() const {
  std::error_code ignored;
  std::filesystem::remove(file_, ignored);
}

void knowledge_file::stop(const std::optional<services::ttl_remainders>& handed_over) {
  if (std::exchange(has_stopped_, true)) return;
  strand_.stop();
  save(current_(), handed_over);
}

void knowledge_file::look() {
  const auto known = current_();
  // A token that has been removed must not return with the next boot.
  const bool is_urgent = saved_ && (saved_->facts != known->facts || saved_->has_source != known->has_source);
  if (known != saved_ && (is_urgent || strand_.now() >= next_save_at_)) save(known, /*handed_over=*/{});
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { look(); });
}

void knowledge_file::save(const knowledge_pointer& known, const std::optional<services::ttl_remainders>& handed_over) {
  if (!known->facts && !handed_over) return;
  auto stored = known->to_store(os::wall_clock_ms(), os::now());
  stored.is_handed_over = handed_over.has_value();
  if (handed_over) stored.ttls = *handed_over;
  auto content = encode(stored);
  content.insert(content.begin(), knowledge_format);
  const auto checksum = checksum_of(content);
  content.insert(content.end(), checksum.begin(), checksum.end());
  const auto written = os::save_file(file_, content);
  next_save_at_ = os::now() + std::min(save_rest_max, rest_per_saved_byte * std::ssize(content));
  saved_ = written ? known : nullptr;
  if (!std::exchange(has_failed_, !written) && !written) {
    log_.write(event{severity::warning, "knowledge_not_stored"}.with("message", written.error().message));
  }
}

}  // namespace muster::agent_runtime
