#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

namespace muster::catalog {

/// A version of Muster. The patch number is omitted, because no feature depends on it.
struct release {
  std::uint32_t major{0};
  std::uint32_t minor{0};

  friend constexpr auto operator<=>(const release&, const release&) = default;
};

/// A version that is older than every release. As a minimum version, it accepts every process.
inline constexpr release any_release{};

/// Reads the version that a process has announced, such as "0.7.0". Returns `any_release` unless the text starts with
/// "MAJOR.MINOR". Release 0.1.0 announces no version.
[[nodiscard]] release parse_release(std::string_view announced);

/// Returns "MAJOR.MINOR".
[[nodiscard]] std::string to_string(release version);

/// Whether the version that a process has announced is the release `needed` or a later one.
[[nodiscard]] inline bool is_at_least(std::string_view announced, release needed) {
  return parse_release(announced) >= needed;
}

/// The first release that has each feature.
namespace release_with {

inline constexpr release http_api{0, 2};
inline constexpr release online_promotion{0, 2};
inline constexpr release rollouts{0, 2};
inline constexpr release services{0, 2};

inline constexpr release consistent_reads{0, 3};
/// Server descriptors that replicas older than 0.3 would consider invalid; see `registry::deploys_what_0_2_refuses`.
inline constexpr release extended_descriptors{0, 3};
inline constexpr release forced_sync{0, 3};
inline constexpr release grpc_checks{0, 3};
inline constexpr release second_service_format{0, 3};
inline constexpr release tokens{0, 3};

inline constexpr release changes_over_http{0, 4};
inline constexpr release forgetting_nodes{0, 4};
inline constexpr release reads_at_master{0, 4};

inline constexpr release allow_down{0, 5};
inline constexpr release application_versions{0, 5};
inline constexpr release environment_files{0, 5};
inline constexpr release missing_change_reports{0, 5};  ///< a node reports the changes that a replica is missing
inline constexpr release revocations{0, 5};
inline constexpr release stable_time{0, 5};
inline constexpr release state_check_on_reload{0, 5};

inline constexpr release backups{0, 6};
inline constexpr release forwarded_root_requests{0, 6};
inline constexpr release named_ports{0, 6};
inline constexpr release rejoin{0, 6};
inline constexpr release rollout_log{0, 6};
inline constexpr release start_first_rollbacks{0, 6};

inline constexpr release merged_events{0, 7};
inline constexpr release strategies{0, 7};

inline constexpr release last_instance_rule{0, 8};

}  // namespace release_with

}  // namespace muster::catalog
