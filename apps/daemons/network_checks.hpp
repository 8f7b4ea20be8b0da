#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/event.hpp"
#include "muster/config/property_map.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::apps {

/// A host name or an IP address in a daemon's configuration.
struct configured_host {
  enum class need : std::uint8_t {
    nothing,        ///< the host is only published, so the machine need not have its address
    one_address,    ///< the machine must have one of the host's addresses
    all_addresses,  ///< the machine must have all of the host's addresses, because Ice listens on each
    /// The host is a wildcard. The machine needs some network address, because Ice publishes those that exist at
    /// startup.
    any_network,
  };

  std::string setting;  ///< the name of the property or option that sets the host
  std::string host;
  need needs{need::nothing};
};

struct daemon_parts {
  bool has_registry{false};
  bool has_agent{false};
};

/// The hosts on which a daemon listens, and those that it publishes.
[[nodiscard]] std::vector<configured_host> own_hosts_of(const config::property_map& properties, daemon_parts parts);

/// Checks that this machine has the addresses that the hosts need. Fails with `unavailable` if one is missing for now,
/// or with `invalid_argument` if a host is malformed. Blocks while it resolves names.
[[nodiscard]] result<void> check_own_hosts(const std::vector<configured_host>& hosts,
                                           const config::property_map& properties);

/// Waits for the network, which may come up after the daemon has started during boot. It repeats `check` for up to two
/// minutes while it fails with `unavailable`, and prints each new cause. A reload does not wait. SIGINT and SIGTERM
/// exit the process meanwhile, so call it before you start a thread or open anything. Returns the last result of
/// `check`.
[[nodiscard]] result<void> await_network(std::string_view program, const std::function<result<void>()>& check);

/// Logs a warning for each name that resolves only to loopback. It works in the background, because a daemon that does
/// not need these names must start while DNS is down. It no longer uses the log once it is destroyed.
class loopback_name_check {
 public:
  loopback_name_check(const std::vector<configured_host>& hosts, event_log& log);
  loopback_name_check(const loopback_name_check&) = delete;
  loopback_name_check& operator=(const loopback_name_check&) = delete;
  ~loopback_name_check();

 private:
  using guarded_log = actor_kernel::guarded<event_log*>;

  const std::shared_ptr<guarded_log> log_{std::make_shared<guarded_log>()};  // a lookup may outlive this object
  os::name_resolver resolver_;
};

}  // namespace muster::apps
