#include "muster/grid/agent/snapshot_file.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/store/sealed_value.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::agent {
namespace {

/// The pause after a save is proportional to the file's size, up to `save_pause_max`. For a file of up to 3 MB, that
/// limits the regular saves to less than 1 GB a day, even if the grid changes all the time.
constexpr duration pause_per_saved_byte = std::chrono::microseconds{100};
constexpr duration save_pause_max = std::chrono::minutes{5};
/// A failed save is retried sooner, because it may have contained changed tokens.
constexpr duration retry_pause_max = std::chrono::seconds{5};

/// Decodes the file. In the older *bare* format, which has no `envelope`, the content is preceded by the byte 1 and
/// followed by a checksum.
result<services::agents::stored_snapshot> decode_file(const node::envelope::opened& file) {
  if (!file.is_bare) return services::agents::decode_stored_snapshot(file.content);
  const auto bare = replication::lmdb::sealed_value::split(file.content);
  if (!bare || bare->content.empty() || bare->checksum != replication::named_checksum("knowledge", bare->content)) {
    return fail(errc::corrupt, "the file has a wrong checksum");
  }
  return services::agents::decode_stored_snapshot(bare->content.subspan(1));
}

}  // namespace

std::optional<services::agents::stored_snapshot> snapshot_file::load() {
  auto stored = file_.read().and_then(decode_file);
  if (stored) return *std::move(stored);
  has_read_failed_ = stored.error().code == errc::io_error;
  if (stored.error().code != errc::not_found) {
    log_.write(event{severity::warning, "knowledge_not_stored"}.with(
        "message",
        "cannot load the agent's cache of services, so the agent starts without it: " + stored.error().message));
  }
  return std::nullopt;
}

void snapshot_file::stop(const std::optional<services::ttl_remainders>& handed_over) {
  if (std::exchange(has_stopped_, true)) return;
  strand_.stop();
  save(current_(), handed_over);
}

void snapshot_file::look() {
  const auto known = current_();
  // Save changed `grid_facts` immediately, because they include the tokens: a token that has been removed must not
  // become valid again after a reboot.
  const bool is_urgent = saved_ && (saved_->facts != known->facts || saved_->has_source != known->has_source);
  if (known != saved_ && (is_urgent || strand_.now() >= next_save_at_)) save(known, /*handed_over=*/{});
  strand_.at(strand_.now() + std::chrono::seconds{1}, [this] { look(); });
}

void snapshot_file::save(const snapshot_pointer& known, const std::optional<services::ttl_remainders>& handed_over) {
  if (!known->facts && (!handed_over || has_read_failed_)) return;
  auto stored = known->to_store(os::wall_clock_ms(), os::now());
  stored.is_handed_over = handed_over.has_value();
  if (handed_over) stored.ttls = *handed_over;
  const auto content = encode(stored);
  const auto written = file_.save(content);
  const duration pause_max = written ? save_pause_max : retry_pause_max;
  next_save_at_ = os::now() + std::min(pause_max, pause_per_saved_byte * std::ssize(content));
  saved_ = written ? known : nullptr;
  if (!std::exchange(has_failed_, !written) && !written) {
    log_.write(event{severity::warning, "knowledge_not_stored"}.with(
        "message", "cannot save the agent's cache of services (check the disk): " + written.error().message));
  }
}

}  // namespace muster::grid::agent
