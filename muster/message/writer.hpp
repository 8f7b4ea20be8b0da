#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "muster/base/bytes.hpp"
#include "muster/base/codec.hpp"

namespace muster::message {

/// The version of the format. It is the first byte of every encoded message.
inline constexpr std::uint8_t content_version = 1;
/// The first byte of a message that could not be encoded. The cause follows as a string.
inline constexpr std::uint8_t failed_content = 0;
/// The maximum length of the text that explains an encoding or decoding failure. A longer text is truncated.
inline constexpr std::size_t cause_bytes_max = 512;
/// The deepest nesting of length-prefixed blocks that can be written or read.
inline constexpr std::size_t nesting_max = 100;
inline constexpr std::string_view nested_too_deeply = "its values are nested more than 100 levels deep";

/// Writes a message's content in Ice's encoding 1.1. Numbers are little-endian with a fixed width. A size is one byte,
/// or the byte 255 followed by four bytes. docs/internals/protocols/messages.md describes each kind of value.
class writer {
 public:
  /// Allocates room for this many bytes in total. The writer still grows if it needs more.
  void reserve(std::size_t total_bytes) { out_.reserve(total_bytes); }

  void boolean(bool value) { u8(value ? 1 : 0); }
  void u8(std::uint8_t value) { out_.push_back(value); }
  void u16(std::uint16_t value);
  void u32(std::uint32_t value);
  void u64(std::uint64_t value);
  void f32(float value);
  void f64(double value);
  /// Writes a count or a size. A value above 2^31 - 1 marks the writer as failed.
  void size(std::size_t value);
  void string(std::string_view text);
  /// Appends bytes without a length prefix.
  void raw(byte_view content);
  /// Appends `size_bytes` zeros, for the caller to overwrite before the next call.
  [[nodiscard]] std::uint8_t* extend(std::size_t size_bytes);

  /// Puts a length prefix before the bytes that are written while this object exists. The length lets a reader skip
  /// members that it does not know.
  class block {
   public:
    explicit block(writer& into);
    block(const block&) = delete;
    block& operator=(const block&) = delete;
    ~block();

   private:
    writer& into_;
    const std::size_t begin_;
  };

  /// Marks the content as invalid. The message is still sent, but holds only the cause of the first failure. The
  /// receiver rejects it and notifies the sending node, which reports a dead letter.
  void set_failed(std::string_view cause = "a value is invalid") noexcept;
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] const bytes& written() const noexcept { return out_; }
  [[nodiscard]] bytes take() && { return std::move(out_); }

 private:
  void prepare_for(std::size_t size_bytes);

  bytes out_;
  std::size_t depth_{0};
  bool failed_{false};
  std::string failure_;
};

/// Writes a whole message: first `content_version`, then the bytes that `write` produces for `value`.
void write_content(byte_writer& into, const void* value, void (*write)(writer& into, const void* value));

}  // namespace muster::message
