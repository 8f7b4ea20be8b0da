#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/base/uuid.hpp"

namespace muster {

/// Writes Muster's byte formats: fixed-width integers in little-endian order, sizes as varints, and strings and blobs
/// with a length prefix. `byte_reader` reads them back. By convention, the caller writes a format version first.
class byte_writer {
 public:
  /// Allocates room for this many bytes in total. The writer still grows if it needs more.
  void reserve(std::size_t total_bytes);

  void u8(std::uint8_t value);
  void u64(std::uint64_t value);
  /// Writes a varint (unsigned LEB128) of 1 to 10 bytes. A value below 128 takes one byte.
  void size(std::uint64_t value);
  void string(std::string_view text);
  void blob(byte_view content);
  void id(const uuid& value);
  /// Appends bytes without a length prefix.
  void raw(byte_view content);
  /// Like `raw`, but an empty writer takes the buffer over instead of copying it.
  void adopt(bytes content) { out_.empty() ? void(out_ = std::move(content)) : raw(content); }

  [[nodiscard]] std::size_t written_bytes() const noexcept { return out_.size(); }
  [[nodiscard]] bytes take() && { return std::move(out_); }

 private:
  bytes out_;
};

/// Reads the output of `byte_writer`. Every read is bounds-checked. After one read fails, all later reads return zero
/// or an empty value, so a caller can read a whole record and check once.
class byte_reader {
 public:
  explicit byte_reader(byte_view input) noexcept : rest_{input} {}

  [[nodiscard]] std::uint8_t u8() noexcept;
  [[nodiscard]] std::uint64_t u64() noexcept;
  [[nodiscard]] std::uint64_t size() noexcept;  ///< reads a varint
  /// `string` and `blob` return views into the input.
  [[nodiscard]] std::string_view string() noexcept;
  [[nodiscard]] byte_view blob() noexcept;
  [[nodiscard]] uuid id() noexcept;
  /// Consumes the remaining input.
  [[nodiscard]] byte_view rest() noexcept { return std::exchange(rest_, {}); }

  /// Reads how many items follow. Each item takes at least `item_bytes_min` bytes. Fails if the remaining input is too
  /// short for that many items, so a forged count cannot cause a large allocation.
  [[nodiscard]] std::size_t count(std::size_t item_bytes_min = 1) noexcept;

  void set_failed() noexcept {
    failed_ = true;
    rest_ = {};
  }
  [[nodiscard]] bool failed() const noexcept { return failed_; }
  [[nodiscard]] bool at_end() const noexcept { return rest_.empty(); }
  /// Fails with `corrupt` if a read failed or input remains. `subject` names the input in the error message.
  [[nodiscard]] result<void> finish(std::string_view subject) const;

 private:
  [[nodiscard]] byte_view take(std::uint64_t byte_count) noexcept;

  byte_view rest_;
  bool failed_{false};
};

/// Reads a one-byte enumerator. For a value above `last`, it marks the reader as failed and returns `Enum{}`.
template <typename Enum>
[[nodiscard]] Enum get_enum(byte_reader& in, Enum last) {
  const std::uint8_t value = in.u8();
  if (value > static_cast<std::uint8_t>(last)) {
    in.set_failed();
    return Enum{};
  }
  return static_cast<Enum>(value);
}

/// Reads 0 or 1. Any other byte marks the reader as failed.
[[nodiscard]] inline bool get_bool(byte_reader& in) {
  const std::uint8_t value = in.u8();
  if (value > 1) in.set_failed();
  return value == 1;
}

/// Makes the variant `out` hold the alternative whose index is `kind`. Then calls `get(in, alternative)` to read the
/// alternative's content. Returns false if `kind` is out of range.
template <typename Variant, typename Get, std::size_t Index = 0>
[[nodiscard]] bool get_alternative(byte_reader& in, std::uint8_t kind, Variant& out, const Get& get) {
  if constexpr (Index == std::variant_size_v<Variant>) {
    return false;
  } else {
    if (kind != Index) return get_alternative<Variant, Get, Index + 1>(in, kind, out, get);
    get(in, out.template emplace<Index>());
    return true;
  }
}

}  // namespace muster
