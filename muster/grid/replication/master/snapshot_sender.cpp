#include "muster/grid/replication/master/snapshot_sender.hpp"

#include <utility>

namespace muster::grid::replication {

snapshot_sender::snapshot_sender(std::unique_ptr<snapshot_source> source, history position,
                                 std::vector<log_entry> recent, std::optional<std::uint64_t> digest,
                                 const options& options)
    : source_{std::move(source)},
      position_{std::move(position)},
      recent_{std::move(recent)},
      digest_{digest},
      options_{options} {}

void snapshot_sender::handle_received(std::uint64_t next_index, instant now) {
  while (!in_flight_.empty() && in_flight_.front().index < next_index) {
    in_flight_.pop_front();
    last_progress_ = now;
  }
  if (finished()) source_.reset();
}

void snapshot_sender::poll_chunks(session_id session, instant now, std::vector<message>& out) {
  if (now >= resend_due()) {
    out.emplace_back(in_flight_.front());
    last_sent_ = now;
  }
  while (!has_sent_last_chunk_ && in_flight_.size() < options_.snapshot_window_chunks) {
    snapshot_chunk chunk;
    chunk.session = session;
    chunk.index = next_index_++;
    chunk.history = position_;
    if (auto content = source_->next_chunk(options_.message_bytes_max)) {
      chunk.content = shared_bytes{*std::move(content)};
    } else {
      byte_writer digest;
      if (digest_) digest.u64(*digest_);
      chunk.content = shared_bytes{std::move(digest).take()};
      chunk.is_last = true;
      chunk.recent = std::move(recent_);
      has_sent_last_chunk_ = true;
    }
    in_flight_.push_back(chunk);
    out.emplace_back(std::move(chunk));
    last_sent_ = now;
  }
}

instant snapshot_sender::resend_due() const noexcept {
  return in_flight_.empty() ? instant_never
                            : last_sent_ + resend_delay(options_, in_flight_.front().content.size_bytes());
}

}  // namespace muster::grid::replication
