#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/grid/catalog/ice_encoding.hpp"

namespace muster::grid::locator {

using catalog::append;
using catalog::append_i32;
using catalog::append_size;
using catalog::append_string;
using catalog::encapsulation_header_bytes;
using catalog::ice_reader;

/// The two versions of the Ice encoding ("Data Encoding" in the Ice manual). A reply has the version of its request.
/// The registry stores everything in version 1.1.
enum class encoding : std::uint8_t { v1_0 = 0, v1_1 = 1 };

/// The null proxy, in both versions: an identity whose name and category are empty.
inline constexpr std::uint8_t null_proxy[]{0, 0};

/// Begins an encapsulation. Pass the returned position to `end_encapsulation`, which fills in the size.
[[nodiscard]] inline std::size_t begin_encapsulation(bytes& out, encoding version) {
  const std::size_t start = out.size();
  const std::uint8_t header[]{0, 0, 0, 0, 1, static_cast<std::uint8_t>(version)};
  append(out, header);
  return start;
}

inline void end_encapsulation(bytes& out, std::size_t start) {
  const auto size = static_cast<std::uint32_t>(out.size() - start);
  for (unsigned i = 0; i < 4; ++i) out[start + i] = static_cast<std::uint8_t>(size >> (8U * i));
}

}  // namespace muster::grid::locator
