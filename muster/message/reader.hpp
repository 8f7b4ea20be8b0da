#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/bytes.hpp"

namespace muster {
class actor_system;
}

namespace muster::message {

class ice_streams;

/// Reads the output of a `writer`, and is safe for any input. After one read fails, the reader is at its end and
/// returns empty values, so a caller can read a whole value and check `failed()` once. The reader also has a memory
/// budget, proportional to the input's size. Code that fills a container charges each item to that budget.
class reader {
 public:
  /// The memory budget is `memory_factor_max` bytes per input byte, plus `memory_bytes_min`. The budget is needed
  /// because an item that is large in memory can be encoded in one byte.
  static constexpr std::size_t memory_factor_max = 256;
  static constexpr std::size_t memory_bytes_min = 65'536;

  /// Reading an actor ref fails without `system`. Reading an Ice proxy or Slice class instance fails without `streams`.
  explicit reader(byte_view input, const actor_system* system = nullptr, const ice_streams* streams = nullptr) noexcept
      : rest_{input},
        memory_left_{input.size() * memory_factor_max + memory_bytes_min},
        system_{system},
        streams_{streams} {}
  reader(const reader&) = delete;
  reader& operator=(const reader&) = delete;

  /// Reads a bool. Fails if the byte is neither 0 nor 1.
  [[nodiscard]] bool boolean() noexcept;
  [[nodiscard]] std::uint8_t u8() noexcept;
  [[nodiscard]] std::uint16_t u16() noexcept;
  [[nodiscard]] std::uint32_t u32() noexcept;
  [[nodiscard]] std::uint64_t u64() noexcept;
  [[nodiscard]] float f32() noexcept;
  [[nodiscard]] double f64() noexcept;
  /// Reads a length or count that `writer::size` wrote.
  [[nodiscard]] std::size_t size() noexcept;
  /// Reads a count of items. Fails if the remaining input is too short for that many items of `item_bytes_min` bytes
  /// each. An `item_bytes_min` of 0 counts as 1.
  [[nodiscard]] std::size_t count(std::size_t item_bytes_min) noexcept;
  /// Charges the memory budget for an item that the caller is about to store. Fails if the budget is exceeded.
  void keep(std::size_t item_memory_bytes) noexcept;
  /// `string` and `raw` return views into the input.
  [[nodiscard]] std::string_view string() noexcept;
  [[nodiscard]] byte_view raw(std::size_t byte_count) noexcept;

  /// Reads a length, and limits the reader to that many bytes while this object lives. The destructor skips any unread
  /// bytes of the block, such as fields that a later version of the program has added.
  class block {
   public:
    explicit block(reader& from) noexcept;
    block(const block&) = delete;
    block& operator=(const block&) = delete;
    ~block();

   private:
    reader& from_;
    byte_view bytes_after_block_;
  };

  /// Tracks the reader's position inside a composite value, so that a failure can name the part in which it happened.
  class position {
   public:
    /// `part` is the word for the value's parts in error messages, such as "member". It must be a string literal.
    position(reader& from, const char* part) noexcept;
    position(const position&) = delete;
    position& operator=(const position&) = delete;
    ~position() { from_.position_ = outer_; }

    /// Moves on to the next member or item. Call this before reading each one.
    void advance() noexcept { ++number_; }
    /// The number of the member or item that is being read, counted from 1.
    [[nodiscard]] std::size_t number() const noexcept { return number_; }

   private:
    friend class reader;

    reader& from_;
    const position* const outer_;
    const char* const part_;
    std::size_t number_{0};
  };

  /// True at the end of the input or of the current block. Use it to detect fields that an older sender did not write.
  [[nodiscard]] bool at_end() const noexcept { return rest_.empty(); }
  /// The unread bytes of the input or of the current block.
  [[nodiscard]] byte_view rest() const noexcept { return rest_; }
  /// Marks the message as undecodable. Only the `cause` of the first call is kept, and is reported to the sender.
  void set_failed(std::string_view cause = "the value is invalid") noexcept;
  /// Records which member was being read when an exception was thrown, for the error message. It does not mark the
  /// reader as failed, because an outer codec may catch the exception.
  void remember_position();
  /// Rejects the message because of the exception that is being handled.
  void set_failed_by_exception() noexcept;
  /// The position and the cause of the failure, such as "member 2: the value is invalid".
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }
  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] const actor_system* system() const noexcept { return system_; }
  [[nodiscard]] const ice_streams* streams() const noexcept { return streams_; }

 private:
  template <typename Number>
  [[nodiscard]] Number little_endian() noexcept;

  byte_view rest_;
  std::size_t memory_left_;
  const actor_system* const system_;
  const ice_streams* const streams_;
  std::size_t depth_{0};               ///< the number of nested `block`s that are being read
  const position* position_{nullptr};  ///< the innermost position, or null
  bool failed_{false};
  std::string failure_;
};

/// Reads a whole message: first a byte with the format version, then `value`, by calling `read`. Returns false if the
/// version is unknown, if `read` fails or throws, or if bytes remain. The caller must then discard `value`.
[[nodiscard]] bool read_content(reader& from, void* value, void (*read)(reader& from, void* value)) noexcept;

}  // namespace muster::message
