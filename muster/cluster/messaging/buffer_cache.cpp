#include "muster/cluster/messaging/buffer_cache.hpp"

#include <algorithm>
#include <list>
#include <utility>

#include "muster/actor/kernel/guarded.hpp"

namespace muster::cluster::buffer_cache {
namespace {

/// `malloc` reuses smaller buffers well enough.
constexpr std::size_t cached_capacity_min = std::size_t{64} * 1024;

/// The cached buffers, newest first. The list is never destroyed, because messages may outlive static objects.
actor_kernel::guarded<std::list<bytes>>& cached_buffers() {
  static auto& buffers = *new actor_kernel::guarded<std::list<bytes>>;
  return buffers;
}

void put(bytes buffer) {
  if (buffer.capacity() < cached_capacity_min || buffer.capacity() > bytes_max) return;
  buffer.clear();
  std::list<bytes> evicted;  // freed after the lock is released
  cached_buffers().with([&](std::list<bytes>& cached) {
    cached.push_front(std::move(buffer));
    std::size_t total_bytes = 0;
    const auto is_beyond_limit = [&](const bytes& kept) { return (total_bytes += kept.capacity()) > bytes_max; };
    evicted.splice(evicted.end(), cached, std::ranges::find_if(cached, is_beyond_limit), cached.end());
  });
}

}  // namespace

bytes take(std::size_t capacity_bytes) {
  bytes out;
  const auto take_fitting = [&](std::list<bytes>& cached) {
    const auto found = std::ranges::find_if(cached, [&](const bytes& kept) {
      return kept.capacity() >= capacity_bytes && kept.capacity() <= capacity_bytes + capacity_bytes / 16;
    });
    if (found == cached.end()) return;
    out = std::move(*found);
    cached.erase(found);
  };
  if (capacity_bytes >= cached_capacity_min) cached_buffers().with(take_fitting);
  out.reserve(capacity_bytes);
  return out;
}

std::shared_ptr<const bytes> share(bytes buffer) {
  return {new bytes{std::move(buffer)}, [](bytes* unused) { put(std::move(*std::unique_ptr<bytes>{unused})); }};
}

void clear() {
  (void)cached_buffers().with([](std::list<bytes>& cached) { return std::exchange(cached, {}); });
}

}  // namespace muster::cluster::buffer_cache
