#pragma once

#include <cstdint>
#include <cstdio>
#include <string_view>

#include <fmt/format.h>

#include "muster/base/instant.hpp"
#include "sim/digest.hpp"

namespace muster::sim {

/// The log of a simulation run. Each line has the virtual time in milliseconds, a source such as a node, and a text.
/// `hash()` covers all lines, printed or not, so tests can compare runs by their hashes.
class trace {
 public:
  /// Prints the lines to `out`, unless it is null.
  explicit trace(std::FILE* out = nullptr) noexcept : out_{out} {}

  template <typename... Args>
  void line(instant now, std::string_view source, fmt::format_string<Args...> format, Args&&... args) {
    buffer_.clear();
    const auto since_start = std::chrono::duration_cast<std::chrono::microseconds>(now.time_since_epoch()).count();
    fmt::format_to(fmt::appender{buffer_}, "{:>6}.{:03} {:<3} ", since_start / 1000, since_start % 1000, source);
    fmt::format_to(fmt::appender{buffer_}, format, std::forward<Args>(args)...);
    buffer_.push_back('\n');
    finish_line();
  }

  /// Makes the hash cover bytes that no line shows.
  void add_to_hash(byte_view content) noexcept { digest_.add(content); }
  [[nodiscard]] std::uint64_t hash() const noexcept { return digest_.value(); }
  [[nodiscard]] std::uint64_t lines() const noexcept { return lines_; }

 private:
  void finish_line();

  std::FILE* out_;
  fmt::memory_buffer buffer_;
  digest digest_;
  std::uint64_t lines_{0};
};

}  // namespace muster::sim
