#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/cluster/options.hpp"
#include "muster/net/transport_options.hpp"
#include "muster/runtime/join.hpp"

namespace muster::cluster {

/// A seed (an endpoint through which to join the cluster) whose host is a name, not an IP address.
struct seed_name {
  std::string address;  ///< the whole endpoint, as in `options::seeds`: "tcp -h seeds.example -p 4070"
  std::string transport;
  std::string host;
  std::string port;

  friend bool operator==(const seed_name&, const seed_name&) = default;
};

inline constexpr std::string_view service_seed_prefix = "service:";

/// Whether the seed has the form `service:NAME`. If NAME is a number, the seed is read as a host and a port instead.
[[nodiscard]] bool is_service_seed(std::string_view seed) noexcept;

/// The final settings of a node and its transport. Internal to this folder.
struct join_plan {
  options node;
  net::transport_options transport_options;
  std::vector<seed_name> seed_names;  ///< the seeds that need a DNS lookup
  std::string seed_service;           ///< the NAME of the seed `service:NAME`, or empty
  muster::arbiter::options arbiter;
  bool has_default_address{false};  ///< the node listens on the default loopback address, and publishes no other
  std::string http;
  std::optional<duration> slow_turn;  ///< the threshold above which the thread pool reports a turn as slow
  std::map<std::string, std::string> intended_keys;  ///< ignored properties that are probably typos, and the right keys
};

/// Facts about this process, from which defaults are derived.
struct joining_process {
  std::string system;         ///< the actor system's name
  std::string node;           ///< the actor system's node name, which defaults to `system`
  std::string host;           ///< this machine's name
  std::string unique_suffix;  ///< distinguishes nodes on the same machine
  bool has_ice{false};        ///< the program links muster::runtime
};

/// Combines and checks the options, the properties and the seeds file. Fails with `invalid_argument` for a bad setting,
/// or with the error of `os::read_file`.
[[nodiscard]] result<join_plan> plan_join(join_options settings, const joining_process& process);

/// Rejects the seeds and properties that would have no effect without Ice. Call it only if the program does not link
/// Ice. The transport checks its own settings.
[[nodiscard]] result<void> check_without_ice(const join_plan& plan);

}  // namespace muster::cluster
