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

/// Writes a message's content: `content_version`, then the value and nothing else. Values are in Ice's encoding 1.1.
/// Numbers are little-endian with a fixed width. A *size* up to 254 is one byte, and a larger one is the byte 255
/// followed by four bytes. A size must use its shortest form, and be below 2^31. tests/golden/content-1.hex has
/// examples.
///
///     bool                   0 or 1
///     integer, char          1, 2, 4 or 8 bytes
///     float, double          4 or 8 bytes, IEEE 754
///     enum                   as its underlying integer
///     string                 size, bytes
///     duration               its ticks, as a signed 8-byte integer or, if floating-point, a double
///     time point             as the duration since its clock's epoch
///     optional               0, or 1 and the value
///     variant                index as a size, then the alternative's value
///     array, pair, tuple     their items in order
///     vector and the like    count as a size, then the items
///     set                    the same, without duplicates
///     map                    count as a size, then each key and its value; no key repeats
///     muster::strong         the wrapped value
///     aggregate, or a type   a *block*: its size in bytes, then the members in order. A reader skips extra bytes at
///     with a codec           the end of a block. Members that the block lacks keep their defaults.
///     Slice struct, proxy    a block, written by Ice's streams. Structs and proxies inside it get no block.
///     Slice class instance   a block, written by Ice's streams in the sliced format without an encapsulation. Readers
///                            also accept the compact format. The same holds for a Slice struct that contains a class
///                            instance or a wide string.
///     actor ref              path as a string, the actor's incarnation (8 bytes), the node's name as a string, the
///                            node's incarnation (8 bytes). A null ref ends after its empty path.
///     service key            a block with its id as a string
///
/// The request of an ask, "NAME#c", is a block with the request, the ref for the answer, and the timeout as a duration
/// in nanoseconds. The answer, "NAME#r", is a block with the value, or without one for `void`. If the request, and the
/// calls of its handler, have waited for a millisecond or more, that duration follows.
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
