#include "muster/base/uuid.hpp"

#include <algorithm>
#include <cstddef>
#include <stdexcept>

#include <boost/uuid/string_generator.hpp>
#include <boost/uuid/uuid_io.hpp>

namespace muster {

uuid uuid::random(prng& source) noexcept {
  std::array<std::uint8_t, 16> value{};
  for (std::size_t half = 0; half < 2; ++half) {
    std::uint64_t word = source();
    for (std::size_t octet = 0; octet < 8; ++octet) {
      value[half * 8 + octet] = static_cast<std::uint8_t>(word & 0xffU);
      word >>= 8U;
    }
  }
  value[6] = static_cast<std::uint8_t>((value[6] & 0x0fU) | 0x40U);  // version 4
  value[8] = static_cast<std::uint8_t>((value[8] & 0x3fU) | 0x80U);  // the variant of RFC 4122
  return uuid{value};
}

result<uuid> uuid::parse(std::string_view text) {
  const auto refuse = [&] {
    return fail(errc::invalid_argument, "'{}' is not a UUID such as 01234567-89ab-4cde-8f01-23456789abcd", text);
  };
  if (text.size() != 36) return refuse();  // Boost would also accept braces, and digits without dashes
  try {
    uuid parsed;
    std::ranges::copy(boost::uuids::string_generator{}(text.begin(), text.end()), parsed.value_.begin());
    return parsed;
  } catch (const std::runtime_error&) {
    return refuse();
  }
}

std::string uuid::str() const {
  boost::uuids::uuid id{};
  std::ranges::copy(value_, id.begin());
  return boost::uuids::to_string(id);
}

}  // namespace muster
