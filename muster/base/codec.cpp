#include "muster/base/codec.hpp"

#include <algorithm>
#include <array>

#include <boost/endian/conversion.hpp>

namespace muster {

void byte_writer::reserve(std::size_t total_bytes) { out_.reserve(total_bytes); }

void byte_writer::u8(std::uint8_t value) { out_.push_back(value); }

void byte_writer::u64(std::uint64_t value) {
  std::array<std::uint8_t, sizeof value> octets{};
  boost::endian::store_little_u64(octets.data(), value);
  raw(octets);
}

void byte_writer::size(std::uint64_t value) {
  while (value >= 0x80U) {
    out_.push_back(static_cast<std::uint8_t>(value | 0x80U));
    value >>= 7U;
  }
  out_.push_back(static_cast<std::uint8_t>(value));
}

void byte_writer::string(std::string_view text) {
  size(text.size());
  out_.insert(out_.end(), text.begin(), text.end());
}

void byte_writer::blob(byte_view content) {
  size(content.size());
  raw(content);
}

void byte_writer::id(const uuid& value) { raw(value.octets()); }

void byte_writer::raw(byte_view content) { out_.insert(out_.end(), content.begin(), content.end()); }

byte_view byte_reader::take(std::uint64_t byte_count) noexcept {
  if (byte_count > rest_.size()) {
    set_failed();
    return {};
  }
  const auto chunk = rest_.first(static_cast<std::size_t>(byte_count));
  rest_ = rest_.subspan(chunk.size());
  return chunk;
}

std::uint8_t byte_reader::u8() noexcept {
  const auto octet = take(1);
  return octet.empty() ? std::uint8_t{0} : octet.front();
}

std::uint64_t byte_reader::u64() noexcept {
  const auto octets = take(sizeof(std::uint64_t));
  return octets.empty() ? 0 : boost::endian::load_little_u64(octets.data());
}

std::uint64_t byte_reader::size() noexcept {
  if (!rest_.empty() && rest_.front() < 0x80U) return std::exchange(rest_, rest_.subspan(1)).front();
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const auto octet = u8();
    if (failed_) return 0;
    const std::uint64_t part = octet & 0x7fU;
    if (shift == 63 && part > 1) break;  // the tenth byte has room for one bit only
    value |= part << shift;
    if ((octet & 0x80U) == 0) return value;
  }
  set_failed();
  return 0;
}

std::string_view byte_reader::string() noexcept {
  const auto content = blob();
  return {reinterpret_cast<const char*>(content.data()), content.size()};
}

byte_view byte_reader::blob() noexcept { return take(size()); }

uuid byte_reader::id() noexcept {
  const auto content = take(16);
  std::array<std::uint8_t, 16> octets{};
  std::copy(content.begin(), content.end(), octets.begin());
  return uuid{octets};
}

std::size_t byte_reader::count(std::size_t item_bytes_min) noexcept {
  const auto item_count = size();
  if (item_count > rest_.size() / std::max<std::size_t>(item_bytes_min, 1)) {
    set_failed();
    return 0;
  }
  return static_cast<std::size_t>(item_count);
}

result<void> byte_reader::finish(std::string_view subject) const {
  if (failed_) return fail(errc::corrupt, "{} is truncated or contains an invalid size or value", subject);
  if (!rest_.empty()) return fail(errc::corrupt, "{} has extra bytes at its end ({})", subject, rest_.size());
  return {};
}

}  // namespace muster
