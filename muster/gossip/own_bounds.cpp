#include "muster/gossip/own_bounds.hpp"

#include <cstddef>
#include <string_view>

namespace muster::gossip {
namespace {

result<void> check_size(std::string_view field_name, std::size_t size, std::size_t size_max) {
  if (size <= size_max) return {};
  return fail(errc::limit_exceeded, "the {} of a registration has {} bytes; at most {} are allowed", field_name, size,
              size_max);
}

}  // namespace

result<void> check_own_bounds(const options& bounds, const shared_text& key, const entry& entry, std::int64_t count) {
  if (key.empty() || entry.path.empty()) {
    return fail(errc::invalid_argument, "a registration needs a key and a path; the {} is empty",
                key.empty() ? "key" : "path");
  }
  if (auto valid = check_size("key", key.size(), bounds.key_bytes_max); !valid) return valid;
  if (auto valid = check_size("path", entry.path.size(), bounds.path_bytes_max); !valid) return valid;
  if (auto valid = check_size("type", entry.type.size(), bounds.type_bytes_max); !valid) return valid;
  if (count >= static_cast<std::int64_t>(bounds.registrations_per_origin_max)) {
    return fail(errc::limit_exceeded,
                "this node has {} registrations, which is the limit (registrations_per_origin_max)", count);
  }
  return {};
}

}  // namespace muster::gossip
