#pragma once

#include <cstddef>
#include <string_view>

namespace muster::config {

/// A position in a text, counted from 1. Columns count characters, not bytes.
struct text_position {
  std::size_t line{1};
  std::size_t column{1};
};

/// Reads a UTF-8 text and tracks the line and column. A character of several bytes counts as one column.
class text_cursor {
 public:
  explicit text_cursor(std::string_view text) noexcept : text_{text} {}

  [[nodiscard]] bool at_end() const noexcept { return offset_ == text_.size(); }
  /// The next byte, or the one `ahead` bytes after it; 0 beyond the end.
  [[nodiscard]] char peek(std::size_t ahead = 0) const noexcept {
    return offset_ + ahead < text_.size() ? text_[offset_ + ahead] : '\0';
  }
  /// Whether the remaining text begins with `text`.
  [[nodiscard]] bool next_is(std::string_view text) const noexcept { return rest().starts_with(text); }
  [[nodiscard]] std::string_view rest() const noexcept { return text_.substr(offset_); }
  [[nodiscard]] text_position position() const noexcept { return position_; }

  /// Skips `bytes` bytes, which must exist.
  void skip(std::size_t bytes = 1) noexcept {
    for (; bytes > 0; --bytes) {
      const char byte = text_[offset_++];
      if (byte == '\n') {
        ++position_.line;
        position_.column = 1;
      } else if ((static_cast<unsigned char>(peek()) & 0xc0U) != 0x80U) {  // no UTF-8 continuation byte follows
        ++position_.column;
      }
    }
  }

 private:
  std::string_view text_;
  std::size_t offset_{0};
  text_position position_;
};

}  // namespace muster::config
