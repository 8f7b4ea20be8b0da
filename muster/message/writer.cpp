#include "muster/message/writer.hpp"

#include <array>
#include <bit>

namespace muster::message {
namespace {

constexpr std::size_t size_max = 0x7fffffff;
/// Sizes below this value take one byte. A first byte with this value means that the size follows in four bytes.
constexpr std::uint8_t long_size = 255;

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

void writer::raw(byte_view content) { out_.insert(out_.end(), content.begin(), content.end()); }

writer::block::block(writer& into) : into_{into}, begin_{into.out_.size()} {
  // Most blocks are short, so reserve only one byte for the size. The destructor inserts four more if needed.
  into_.u8(0);
  if (++into_.depth_ > nesting_max) into_.set_failed(nested_too_deeply);
}

writer::block::~block() {
  --into_.depth_;
  const std::size_t size = into_.out_.size() - begin_ - 1;
  if (size > size_max) {
    into_.set_failed("a value is too large to encode: it takes 2 GiB or more");
  } else if (size < long_size) {
    into_.out_[begin_] = static_cast<std::uint8_t>(size);
  } else {
    into_.out_[begin_] = long_size;
    const auto size_bytes = little_endian_bytes<4>(size);
    into_.out_.insert(into_.out_.begin() + static_cast<std::ptrdiff_t>(begin_ + 1), size_bytes.begin(),
                      size_bytes.end());
  }
}

void write_content(byte_writer& into, const void* value, void (*write)(writer& into, const void* value)) {
  constexpr std::size_t small_message_bytes = 128;
  writer out;
  out.reserve(small_message_bytes);
  out.u8(content_version);
  write(out, value);
  if (!out.failed()) return into.raw(out.written());
  writer report;
  report.u8(failed_content);
  report.string(out.failure());
  into.raw(report.written());
}

}  // namespace muster::message
