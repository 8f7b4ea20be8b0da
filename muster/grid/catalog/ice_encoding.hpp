#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/ice_reader.hpp"
#include "muster/base/invariant.hpp"

namespace muster::grid::catalog {

using muster::encapsulation_header_bytes;
using muster::ice_reader;
using muster::size_form;

/// These functions append values to `out`, in the form that `ice_reader` reads.
inline void append(bytes& out, byte_view content) { out.insert(out.end(), content.begin(), content.end()); }

inline void append_i32(bytes& out, std::int32_t value) {
  const auto bits = std::bit_cast<std::uint32_t>(value);
  const std::uint8_t raw[]{static_cast<std::uint8_t>(bits), static_cast<std::uint8_t>(bits >> 8U),
                           static_cast<std::uint8_t>(bits >> 16U), static_cast<std::uint8_t>(bits >> 24U)};
  append(out, raw);
}

inline void append_size(bytes& out, std::size_t size) {
  if (size < 255) {
    out.push_back(static_cast<std::uint8_t>(size));
    return;
  }
  MUSTER_INVARIANT(size <= 0x7fffffffU, "Ice has no sizes beyond 31 bits");
  out.push_back(255);
  append_i32(out, static_cast<std::int32_t>(size));
}

inline void append_string(bytes& out, std::string_view text) {
  append_size(out, text.size());
  append(out, {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()});
}

}  // namespace muster::grid::catalog
