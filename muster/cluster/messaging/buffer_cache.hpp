#pragma once

#include <cstddef>
#include <memory>

#include "muster/base/bytes.hpp"

/// Reuses the buffers of large messages. `malloc` returns such buffers to the operating system, and the page faults of
/// a fresh buffer cost several times as much as filling it.
///
/// The process has one cache, which any thread may use. It holds the most recently freed buffers, up to `bytes_max`.
namespace muster::cluster::buffer_cache {

inline constexpr std::size_t bytes_max = std::size_t{8} * 1024 * 1024;

/// Returns an empty buffer whose capacity is at least `capacity_bytes`, and at most a sixteenth more.
[[nodiscard]] bytes take(std::size_t capacity_bytes);
/// Shares a buffer without copying it, so views into it stay valid. Its last owner puts it into the cache.
[[nodiscard]] std::shared_ptr<const bytes> share(bytes buffer);
/// Frees the cached buffers.
void clear();

}  // namespace muster::cluster::buffer_cache
