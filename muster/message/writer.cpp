#include "muster/message/writer.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "muster/cluster/messaging/buffer_cache.hpp"

namespace muster::message {
namespace {

constexpr std::size_t size_max = 0x7fffffff;
/// Sizes below this value take one byte. A first byte with this value means that the size follows in four bytes.
constexpr std::uint8_t long_size = 255;
constexpr std::size_t long_size_bytes = 5;

template <std::size_t Count>
std::array<std::uint8_t, Count> little_endian_bytes(std::uint64_t value) {
  std::array<std::uint8_t, Count> out{};
  for (std::uint8_t& octet : out) {
    octet = static_cast<std::uint8_t>(value & 0xffU);
    value >>= 8U;
  }
  return out;
}

}  // namespace

void writer::set_failed(std::string_view cause) noexcept {
  if (!std::exchange(failed_, true)) failure_ = cause.substr(0, cause_bytes_max);
}

void writer::u16(std::uint16_t value) { raw(little_endian_bytes<2>(value)); }
void writer::u32(std::uint32_t value) { raw(little_endian_bytes<4>(value)); }
void writer::u64(std::uint64_t value) { raw(little_endian_bytes<8>(value)); }
void writer::f32(float value) { u32(std::bit_cast<std::uint32_t>(value)); }
void writer::f64(double value) { u64(std::bit_cast<std::uint64_t>(value)); }

void writer::size(std::size_t value) {
  if (value > size_max) {
    set_failed("a string or a container is too large to encode: it has 2^31 or more items");
  } else if (value < long_size) {
    u8(static_cast<std::uint8_t>(value));
  } else {
    u8(long_size);
    raw(little_endian_bytes<4>(value));
  }
}

void writer::string(std::string_view text) {
  size(text.size());
  raw({reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
}

inline void writer::prepare_for(std::size_t size_bytes) {
  if (size_bytes > out_.capacity()) {
    // Leave room behind a large value. Otherwise the next member, however small, would reallocate and copy that value.
    constexpr std::size_t spare_bytes = 512;
    bytes larger = cluster::buffer_cache::take(out_.size() + size_bytes + spare_bytes);
    larger.assign(out_.begin(), out_.end());
    out_ = std::move(larger);
  }
}

void writer::raw(byte_view content) {
  prepare_for(content.size());
  out_.insert(out_.end(), content.begin(), content.end());
}

std::uint8_t* writer::extend(std::size_t size_bytes) {
  prepare_for(size_bytes);
  out_.resize(out_.size() + size_bytes);
  return out_.data() + (out_.size() - size_bytes);
}

writer::block::block(writer& into) : into_{into}, begin_{into.out_.size()} {
  // Make room for a long size, so that a long block never moves. The destructor closes the gap before a short block.
  into_.raw(std::array<std::uint8_t, long_size_bytes>{long_size});
  if (++into_.depth_ > nesting_max) into_.set_failed(nested_too_deeply);
}

writer::block::~block() {
  --into_.depth_;
  const std::size_t size = into_.out_.size() - begin_ - long_size_bytes;
  const auto prefix = into_.out_.begin() + static_cast<std::ptrdiff_t>(begin_);
  if (size > size_max) {
    into_.set_failed("a value is too large to encode: it takes 2 GiB or more");
  } else if (size < long_size) {
    *prefix = static_cast<std::uint8_t>(size);
    into_.out_.erase(prefix + 1, prefix + long_size_bytes);
  } else {
    std::ranges::copy(little_endian_bytes<4>(size), prefix + 1);
  }
}

void write_content(byte_writer& into, const void* value, void (*write)(writer& into, const void* value)) {
  constexpr std::size_t small_message_bytes = 256;
  writer out;
  out.reserve(small_message_bytes);
  out.u8(content_version);
  write(out, value);
  if (!out.failed()) return into.adopt(std::move(out).take());
  writer report;
  report.u8(failed_content);
  report.string(out.failure());
  into.raw(report.written());
}

}  // namespace muster::message
