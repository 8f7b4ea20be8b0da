#include "muster/gossip/options.hpp"

#include <string_view>

#include "muster/gossip/message_codec.hpp"

namespace muster::gossip {

namespace {

struct bound {
  std::string_view name;
  std::size_t value;
  std::size_t min;
  std::size_t max;
};

struct duration_bound {
  std::string_view name;
  duration value;
  duration min;
};

}  // namespace

result<void> options::check() const {
  using std::chrono::milliseconds;
  constexpr std::size_t count_max = std::size_t{1} << 31U;
  const bound bounds[] = {
      {"push_peers_max", push_peers_max, 1, count_max},
      {"push_fan_out", push_fan_out, 1, 1024},
      {"relay_fan_out", relay_fan_out, 2, 1024},
      {"registrations_per_origin_max", registrations_per_origin_max, 1, count_max},
      {"registrations_max", registrations_max, 1, count_max},
      {"keys_max", keys_max, 1, count_max},
      {"key_bytes_max", key_bytes_max, 1, 2048},
      {"path_bytes_max", path_bytes_max, 1, 2048},
      {"type_bytes_max", type_bytes_max, 1, 2048},
      {"node_bytes_max", node_bytes_max, 1, 1024},
      // The minimum has room for one registration with the longest key, path, type and node name. The maximum stays far
      // below the largest frame that a cluster can be configured to send.
      {"message_bytes_max", message_bytes_max, 8192, std::size_t{64} * 1024 * 1024},
      {"reply_bytes_max", reply_bytes_max, message_bytes_max, count_max},
      {"log_operations_max", log_operations_max, 0, count_max},
      {"log_bytes_max", log_bytes_max, 0, count_max},
      {"transfer_window_chunks", transfer_window_chunks, 1, 1024},
      {"transfers_max", transfers_max, 1, 1024},
      {"forgotten_max", forgotten_max, 1, count_max},
  };
  for (const bound& bound : bounds) {
    if (bound.value < bound.min || bound.value > bound.max) {
      return fail(errc::invalid_argument, "{} is {}; it must be from {} to {}", bound.name, bound.value, bound.min,
                  bound.max);
    }
  }
  const duration_bound duration_bounds[] = {
      {"gossip_interval", gossip_interval, milliseconds{1}},
      {"forgotten_horizon", forgotten_horizon, 10 * gossip_interval},
      {"want_timeout", want_timeout, milliseconds{1}},
      {"transfer_timeout", transfer_timeout, milliseconds{1}},
      {"frozen_timeout", frozen_timeout, milliseconds{1}},
  };
  for (const duration_bound& bound : duration_bounds) {
    if (bound.value < bound.min || bound.value > std::chrono::hours{24 * 365}) {
      const auto to_ms = [](duration value) { return std::chrono::duration_cast<milliseconds>(value).count(); };
      return fail(errc::invalid_argument, "{} is {} ms; it must be from {} ms to one year", bound.name,
                  to_ms(bound.value), to_ms(bound.min));
    }
  }
  return {};
}

}  // namespace muster::gossip
