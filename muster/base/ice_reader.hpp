#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"

namespace muster {

/// Every Ice encapsulation begins with its size, major version and minor version.
inline constexpr std::size_t encapsulation_header_bytes = 6;

/// Which encodings of a size the reader accepts. A size below 255 can be written in one byte or in five, and Ice
/// accepts either form in a request. Stored proxies use only the shortest form, so that equal proxies have equal bytes.
enum class size_form : std::uint8_t { any, shortest };

/// Reads the basic types of the Ice encoding, which are the same in versions 1.0 and 1.1. After one read has
/// failed, `failed()` stays true, so a caller can read a whole record and check once at the end.
class ice_reader {
 public:
  explicit ice_reader(byte_view input, size_form sizes = size_form::any) noexcept : rest_{input}, sizes_{sizes} {}

  [[nodiscard]] std::uint8_t u8() noexcept {
    const byte_view content = take(1);
    return content.empty() ? std::uint8_t{0} : content[0];
  }
  [[nodiscard]] std::uint16_t u16() noexcept {
    const byte_view content = take(2);
    return content.empty() ? std::uint16_t{0} : static_cast<std::uint16_t>(content[0] | content[1] << 8U);
  }
  [[nodiscard]] std::int32_t i32() noexcept {
    const byte_view content = take(4);
    if (content.empty()) return 0;
    return std::bit_cast<std::int32_t>(std::uint32_t{content[0]} | std::uint32_t{content[1]} << 8U |
                                       std::uint32_t{content[2]} << 16U | std::uint32_t{content[3]} << 24U);
  }
  /// A size is one byte, or the byte 255 followed by a signed 32-bit integer. A negative size makes the reader fail.
  [[nodiscard]] std::size_t size() noexcept {
    const std::uint8_t first = u8();
    if (first != 255) return first;
    const std::int32_t long_size = i32();
    if (long_size < (sizes_ == size_form::shortest ? 255 : 0)) set_failed();
    return failed_ ? 0 : static_cast<std::size_t>(long_size);
  }
  /// Reads a sequence's length. Fails if the input cannot hold that many items of `item_bytes_min` bytes each.
  [[nodiscard]] std::size_t count(std::size_t item_bytes_min) noexcept {
    const std::size_t item_count = size();
    if (item_count > rest_.size() / item_bytes_min) set_failed();
    return failed_ ? 0 : item_count;
  }
  /// `string` and `take` return views into the input.
  [[nodiscard]] std::string_view string() noexcept {
    const byte_view content = take(size());
    return {reinterpret_cast<const char*>(content.data()), content.size()};
  }
  byte_view take(std::size_t byte_count) noexcept {
    if (byte_count > rest_.size()) {
      set_failed();
      return {};
    }
    const byte_view content = rest_.first(byte_count);
    rest_ = rest_.subspan(byte_count);
    return content;
  }

  [[nodiscard]] byte_view rest() const noexcept { return rest_; }
  [[nodiscard]] bool at_end() const noexcept { return rest_.empty(); }
  [[nodiscard]] bool failed() const noexcept { return failed_; }
  void set_failed() noexcept {
    failed_ = true;
    rest_ = {};
  }

 private:
  byte_view rest_;
  size_form sizes_;
  bool failed_{false};
};

}  // namespace muster
