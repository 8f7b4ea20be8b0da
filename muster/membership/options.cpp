#include "muster/membership/options.hpp"

#include <cstdint>
#include <string_view>

#include <fmt/format.h>

namespace muster::membership {

namespace {

using std::chrono::duration_cast;
using std::chrono::milliseconds;

result<void> check_text(std::string_view option, std::string_view value, std::size_t bytes_max) {
  if (value.empty() || value.size() > bytes_max) {
    return fail(errc::invalid_argument, "{} '{}' has {} bytes; it must have 1 to {}", option, value.substr(0, 64),
                value.size(), bytes_max);
  }
  return {};
}

result<void> check_duration(std::string_view option, duration value, duration min, duration max) {
  if (value < min || value > max) {
    return fail(errc::invalid_argument, "{} is {} ms; it must be from {} to {} ms", option,
                duration_cast<milliseconds>(value).count(), duration_cast<milliseconds>(min).count(),
                duration_cast<milliseconds>(max).count());
  }
  return {};
}

result<void> check_number(std::string_view option, std::size_t value, std::size_t min, std::size_t max) {
  if (value < min || value > max) {
    return fail(errc::invalid_argument, "{} is {}; it must be from {} to {}", option, value, min, max);
  }
  return {};
}

result<void> validate_identity(const options& options) {
  if (auto ok = check_text("name", options.name, name_bytes_max); !ok) return ok;
  if (auto ok = check_text("address", options.address, address_bytes_max); !ok) return ok;
  if (auto ok = check_text("cluster", options.cluster, cluster_bytes_max); !ok) return ok;
  if (options.meta.size() > meta_bytes_max) {
    return fail(errc::invalid_argument, "meta has {} bytes; up to {} are allowed", options.meta.size(), meta_bytes_max);
  }
  if (options.incarnation.value() == 0) {
    return fail(errc::invalid_argument, "incarnation is 0; it must be at least 1 (see make_incarnation)");
  }
  if (options.seeds.size() > options.seeds_max) {
    return fail(errc::invalid_argument, "seeds has {} addresses; up to {} are allowed", options.seeds.size(),
                options.seeds_max);
  }
  if (options.invited_by.size() > address_bytes_max) {
    return fail(errc::invalid_argument, "invited_by has {} bytes; up to {} are allowed", options.invited_by.size(),
                address_bytes_max);
  }
  for (const auto& seed : options.seeds) {
    if (auto ok = check_text("seeds", seed, address_bytes_max); !ok) return ok;
  }
  return {};
}

}  // namespace

result<void> validate(const options& options) {
  if (auto ok = validate_identity(options); !ok) return ok;

  constexpr duration shortest = milliseconds{1};
  constexpr duration longest = std::chrono::hours{24};
  struct bounded_time {
    std::string_view option;
    duration value;
  };
  for (const auto& [option, value] :
       {bounded_time{"probe_interval", options.probe_interval}, bounded_time{"probe_timeout", options.probe_timeout},
        bounded_time{"suspicion_time", options.suspicion_time},
        bounded_time{"removal_timeout", options.removal_timeout},
        bounded_time{"pause_threshold", options.pause_threshold},
        bounded_time{"gossip_interval", options.gossip_interval}, bounded_time{"sync_interval", options.sync_interval},
        bounded_time{"heal_interval", options.heal_interval}, bounded_time{"join_retry_min", options.join_retry_min},
        bounded_time{"join_retry_max", options.join_retry_max}, bounded_time{"leave_timeout", options.leave_timeout},
        bounded_time{"majority_delay", options.majority_delay}}) {
    if (auto ok = check_duration(option, value, shortest, longest); !ok) return ok;
  }
  if (auto ok = check_duration("removed_horizon", options.removed_horizon, std::chrono::seconds{1}, 30 * longest);
      !ok) {
    return ok;
  }
  if (options.join_retry_max < options.join_retry_min) {
    return fail(errc::invalid_argument, "join_retry_max is shorter than join_retry_min; it must be at least as long");
  }
  if (options.keep_majority && options.majority_delay >= options.removal_timeout) {
    return fail(errc::invalid_argument,
                "with keep_majority, majority_delay must be shorter than removal_timeout, because the majority is "
                "counted among the members from before a partition");
  }
  if (!(options.suspicion_max_factor >= 1.0 && options.suspicion_max_factor <= 100.0)) {
    return fail(errc::invalid_argument, "suspicion_max_factor is {}; it must be from 1 to 100",
                options.suspicion_max_factor);
  }

  struct bounded_number {
    std::string_view option;
    std::size_t value;
    std::size_t min;
    std::size_t max;
  };
  for (const auto& [option, value, min, max] :
       {bounded_number{"indirect_probes", options.indirect_probes, 0, 16},
        bounded_number{"suspicion_confirmations", options.suspicion_confirmations, 0, 16},
        bounded_number{"awareness_max", options.awareness_max, 0, 32},
        bounded_number{"gossip_fanout", options.gossip_fanout, 1, 64},
        bounded_number{"retransmit_factor", options.retransmit_factor, 1, 64},
        bounded_number{"message_bytes_max", options.message_bytes_max, 1024, any_message_bytes_max},
        bounded_number{"chunk_bytes_max", options.chunk_bytes_max, 2048, any_message_bytes_max},
        bounded_number{"members_max", options.members_max, 1, 1'000'000},
        bounded_number{"removed_max", options.removed_max, 1, 1'000'000},
        bounded_number{"former_addresses_max", options.former_addresses_max, 1, 1'000'000},
        bounded_number{"seeds_max", options.seeds_max, 1, 1024}}) {
    if (auto ok = check_number(option, value, min, max); !ok) return ok;
  }
  return {};
}

}  // namespace muster::membership
