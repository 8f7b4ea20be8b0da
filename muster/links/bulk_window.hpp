#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "muster/base/instant.hpp"

namespace muster::links {

/// The congestion window for large messages: it limits how many of their bytes are in flight. Small messages wait
/// behind those bytes, so the window grows only while the queueing delay is low, as in LEDBAT (RFC 6817).
class bulk_window {
 public:
  /// The size of the next piece. It is a small part of the window, so a slow connection gets small pieces.
  [[nodiscard]] std::size_t piece_bytes() const noexcept {
    return std::clamp(size_bytes_ / pieces_per_window, piece_bytes_min, piece_bytes_max);
  }
  [[nodiscard]] bool is_open() const noexcept { return used_bytes_ < size_bytes_; }

  /// Resets the window after an idle period, because the available bandwidth may have changed.
  void reset_if_idle(instant now) noexcept {
    if (used_bytes_ == 0 && now > last_ack_ + memory) *this = {};
  }
  void handle_queued(std::size_t byte_count) noexcept { used_bytes_ += byte_count; }
  void handle_acknowledged(std::size_t byte_count, duration round_trip, instant now) noexcept {
    used_bytes_ -= byte_count;
    last_ack_ = now;
    // A short piece takes less time on the line, so after its round trip each full piece would seem to be queued.
    if (byte_count >= piece_bytes_min) round_trip_min_ = std::min(round_trip_min_, round_trip);
    const bool is_queueing = round_trip - round_trip_min_ > delay_max;
    size_bytes_ =
        std::clamp(is_queueing ? size_bytes_ - byte_count / 2 : size_bytes_ + byte_count, bytes_min, bytes_max);
  }

 private:
  static constexpr std::size_t pieces_per_window = 16;
  static constexpr std::size_t piece_bytes_min = std::size_t{8} * 1024;
  /// A batch of small messages can be as large as this, so every receiver accepts such a piece.
  static constexpr std::size_t piece_bytes_max = std::size_t{32} * 1024;
  static constexpr std::size_t bytes_min = 2 * piece_bytes_min;
  static_assert(piece_bytes_max / 2 <= bytes_min, "the size of the window cannot become negative");
  static constexpr std::size_t bytes_max = 512 * piece_bytes_min;
  static constexpr duration delay_max = std::chrono::milliseconds{25};
  static constexpr duration memory = std::chrono::seconds{1};

  std::size_t size_bytes_{bytes_min};
  std::size_t used_bytes_{0};
  duration round_trip_min_{duration::max()};
  instant last_ack_{};
};

}  // namespace muster::links
