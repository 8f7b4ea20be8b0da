#pragma once

#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "muster/base/bytes.hpp"
#include "muster/message/sendable.hpp"

namespace muster::message::testing {

/// Encodes a message as if it were sent to another node.
template <sendable T>
[[nodiscard]] bytes encode_message(const T& message) {
  byte_writer into;
  content_codec<T>::write(message, into);
  return std::move(into).take();
}

/// The inverse of `encode_message`.
template <sendable T>
[[nodiscard]] std::optional<T> decode_message(byte_view content, const actor_system* system = nullptr,
                                              const ice_streams* streams = nullptr) {
  reader from{content, system, streams};
  return content_codec<T>::read(from);
}

[[nodiscard]] inline std::string hex(byte_view content) {
  std::string out;
  for (const auto octet : content) out += fmt::format("{}{:02x}", out.empty() ? "" : " ", octet);
  return out;
}

/// The inverse of `hex`: parses "01 2f".
[[nodiscard]] inline bytes from_hex(const std::string& text) {
  bytes out;
  for (std::size_t i = 0; i + 1 < text.size(); i += 3) {
    out.push_back(static_cast<std::uint8_t>(std::stoul(text.substr(i, 2), nullptr, 16)));
  }
  return out;
}

}  // namespace muster::message::testing
