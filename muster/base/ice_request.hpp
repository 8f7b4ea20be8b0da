#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/ice_reader.hpp"

/// Requests and replies of Ice's protocol 1.0, as specified on the page "Protocol Messages" of Ice's manual.
namespace muster {

enum class reply_status : std::uint8_t {
  ok = 0,
  user_exception = 1,
  no_object = 2,
  no_facet = 3,
  no_operation = 4,
  local_exception = 5,
  unknown_exception = 7,
};

/// A request without its id. All views point into the received message.
struct ice_request_view {
  std::string_view name{};
  std::string_view category{};
  std::string_view facet{};
  std::string_view operation{};
  byte_view target{};         ///< the four fields above, still encoded
  std::uint8_t mode{0};       ///< not checked
  byte_view context{};        ///< a well-formed dictionary of strings, still encoded
  byte_view encapsulation{};  ///< the parameters, after a header of `encapsulation_header_bytes`

  [[nodiscard]] std::uint8_t encoding_major() const noexcept { return encapsulation[4]; }
  [[nodiscard]] std::uint8_t encoding_minor() const noexcept { return encapsulation[5]; }
  [[nodiscard]] byte_view parameters() const noexcept { return encapsulation.subspan(encapsulation_header_bytes); }
};

/// Reads one request, which may be untrusted, from the position after its id. Returns nothing if it is malformed.
[[nodiscard]] inline std::optional<ice_request_view> read_ice_request(ice_reader& from) noexcept {
  const auto read_since = [&from](byte_view start) { return start.first(start.size() - from.rest().size()); };
  ice_request_view out;
  const byte_view target_start = from.rest();
  out.name = from.string();
  out.category = from.string();
  const std::size_t facet_count = from.size();
  if (facet_count > 1) return std::nullopt;
  if (facet_count == 1) out.facet = from.string();
  out.operation = from.string();
  out.target = read_since(target_start);
  out.mode = from.u8();
  const byte_view context_start = from.rest();
  for (std::size_t strings = 2 * from.count(/*item_bytes_min=*/2); strings > 0; --strings) (void)from.string();
  out.context = read_since(context_start);
  // The size of an encapsulation includes its own four bytes.
  out.encapsulation = from.take(static_cast<std::uint32_t>(ice_reader{from.rest()}.i32()));
  if (from.failed() || out.encapsulation.size() < encapsulation_header_bytes) return std::nullopt;
  return out;
}

}  // namespace muster
