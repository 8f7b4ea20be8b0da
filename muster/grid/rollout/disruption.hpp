#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

/// The rule that protects the last instance of a service. It resembles a Kubernetes disruption budget of one.
namespace muster::grid::rollout {

/// Whether an instance can serve callers, ordered from worst to best.
enum class availability : std::uint8_t {
  unavailable,
  idle,       ///< the instance could start on demand, but calls to this service do not start it
  starting,   ///< it is expected to serve soon
  withdrawn,  ///< it would be available, but an operation has taken it out of discovery
  available,  ///< it serves, or can start on demand
};

struct instance {
  std::string server{};  ///< empty if Muster does not run the instance
  availability state{};
  std::string reason{};  ///< why it is not available, such as "is disabled"
};

/// A deployed service or a replica group, whose last available instance must not be stopped.
struct protected_service {
  std::string name{};
  std::vector<instance> instances{};
};

/// Servers that an operation wants to take out of load balancing and then stop.
struct disruption {
  enum class kind : std::uint8_t {
    restart,  ///< the servers stop one at a time, and each starts again before the next one stops
    removal,  ///< the servers stop together, and do not start again
  };

  kind what{};
  std::set<std::string> servers{};
};

/// The servers that other operations are about to stop.
using pending_stops = std::map<std::string, disruption::kind>;

/// A service that a disruption would leave without an available instance.
struct outage {
  std::string service{};
  std::string server{};                 ///< the server whose stop would cause the outage
  std::vector<instance> unavailable{};  ///< the other instances, none of which can replace `server`

  /// Whether any of the `unavailable` instances is expected to recover without an operator.
  [[nodiscard]] bool is_temporary() const;
};

/// Returns the outages that the disruption would cause; it is allowed if there are none. A service that is already down
/// is not protected. The only server of a service may be restarted, because there is no other way to update it.
[[nodiscard]] std::vector<outage> find_outages(std::span<const protected_service> services, const disruption& wanted,
                                               const pending_stops& pending);

/// Names the service, its last server, and the first few of the unavailable instances.
[[nodiscard]] std::string to_string(const outage& found);

}  // namespace muster::grid::rollout
