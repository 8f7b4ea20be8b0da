#include "muster/message/reader.hpp"

#include <algorithm>
#include <bit>
#include <exception>
#include <utility>

#include "muster/base/format.hpp"
#include "muster/message/writer.hpp"

namespace muster::message {

void reader::remember_position() {
  if (failed_ || !failure_.empty()) return;
  for (const position* at = position_; at != nullptr; at = at->outer_) {
    failure_ += fmt::format("{} {}{}", at->part_, at->number_, at->outer_ != nullptr ? " of " : ": ");
  }
}

void reader::set_failed(std::string_view cause) noexcept {
  rest_ = {};
  if (failed_) return;
  if (position_ != nullptr) failure_.clear();  // forget the position saved for an earlier, caught exception
  remember_position();
  failure_ += cause.substr(0, cause_bytes_max);
  failed_ = true;
}

void reader::set_failed_by_exception() noexcept {
  try {
    throw;
  } catch (const std::exception& thrown) {
    set_failed(fmt::format("decoding threw an exception: {}", thrown.what()));
  } catch (...) {
    set_failed("decoding threw an exception that is not a std::exception");
  }
}

reader::position::position(reader& from, const char* part) noexcept
    : from_{from}, outer_{std::exchange(from.position_, this)}, part_{part} {}

byte_view reader::raw(std::size_t byte_count) noexcept {
  if (byte_count > rest_.size()) {
    set_failed("the encoded data ends in the middle of a value");
    return {};
  }
  const byte_view content = rest_.first(byte_count);
  rest_ = rest_.subspan(byte_count);
  return content;
}

template <typename Number>
Number reader::little_endian() noexcept {
  std::uint64_t out = 0;
  unsigned shift = 0;
  for (const std::uint8_t octet : raw(sizeof(Number))) {
    out |= std::uint64_t{octet} << shift;
    shift += 8;
  }
  return static_cast<Number>(out);
}

bool reader::boolean() noexcept {
  const std::uint8_t value = u8();
  if (value > 1) set_failed(fmt::format("a bool has the value {}, but must be 0 or 1", value));
  return value == 1;
}

std::uint8_t reader::u8() noexcept { return little_endian<std::uint8_t>(); }
std::uint16_t reader::u16() noexcept { return little_endian<std::uint16_t>(); }
std::uint32_t reader::u32() noexcept { return little_endian<std::uint32_t>(); }
std::uint64_t reader::u64() noexcept { return little_endian<std::uint64_t>(); }
float reader::f32() noexcept { return std::bit_cast<float>(u32()); }
double reader::f64() noexcept { return std::bit_cast<double>(u64()); }

std::size_t reader::size() noexcept {
  constexpr std::uint8_t long_size = 255;  // as a first byte, it means that the size follows in four bytes
  const std::uint8_t first = u8();
  if (first != long_size) return first;
  const std::uint32_t value = u32();
  // Accept only the shortest form, as Ice writes it, so that equal messages have equal bytes.
  if (value < long_size || value > 0x7fffffffU) {
    set_failed(fmt::format("the size {} is not encoded correctly", value));
    return 0;
  }
  return value;
}

std::size_t reader::count(std::size_t item_bytes_min) noexcept {
  const std::size_t out = size();
  if (out > rest_.size() / std::max<std::size_t>(item_bytes_min, 1)) {
    set_failed(fmt::format("a container has {} items, but only {} bytes follow", out, rest_.size()));
    return 0;
  }
  return out;
}

void reader::keep(std::size_t item_memory_bytes) noexcept {
  if (item_memory_bytes > memory_left_) {
    set_failed(fmt::format(
        "the items of a container in the message would take more than {} times the message's size in memory",
        memory_factor_max));
  }
  memory_left_ -= failed_ ? 0 : item_memory_bytes;
}

std::string_view reader::string() noexcept {
  const byte_view content = raw(size());
  return {reinterpret_cast<const char*>(content.data()), content.size()};
}

reader::block::block(reader& from) noexcept : from_{from} {
  const byte_view content = from.raw(from.size());
  bytes_after_block_ = from.rest_;
  from.rest_ = content;
  if (++from.depth_ > nesting_max) from.set_failed(nested_too_deeply);
}

reader::block::~block() {
  --from_.depth_;
  if (!from_.failed_) from_.rest_ = bytes_after_block_;
}

bool read_content(reader& from, void* value, void (*read)(reader& from, void* value)) noexcept {
  if (const std::uint8_t version = from.u8(); version != content_version) {
    if (version != failed_content) {
      from.set_failed(fmt::format("the message uses format version {}, which this release does not support", version));
    }
    from.set_failed(fmt::format("its sender could not encode it: {}", from.at_end() ? "unknown cause" : from.string()));
    return false;
  }
  try {
    read(from, value);
  } catch (...) {
    from.set_failed_by_exception();  // a user's codec, a constructor or an allocation threw
  }
  if (!from.at_end()) {
    from.set_failed(fmt::format("the message has {} unexpected bytes after its value", from.rest().size()));
  }
  return !from.failed();
}

}  // namespace muster::message
