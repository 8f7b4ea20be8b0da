#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include <Ice/Config.h>

#include "muster/base/bytes.hpp"

namespace muster::ice {

/// Views bytes that the Ice run time passes in, such as the parameters of a request.
[[nodiscard]] inline byte_view to_view(const std::pair<const Ice::Byte*, const Ice::Byte*>& range) noexcept {
  return {reinterpret_cast<const std::uint8_t*>(range.first), static_cast<std::size_t>(range.second - range.first)};
}

/// Views `content` as the pair of pointers that Ice's functions take. The bytes must live until the call has returned.
[[nodiscard]] inline std::pair<const Ice::Byte*, const Ice::Byte*> to_range(byte_view content) noexcept {
  const auto* begin = reinterpret_cast<const Ice::Byte*>(content.data());
  return {begin, begin + content.size()};
}

}  // namespace muster::ice
