#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/services/claims.hpp"

namespace muster::grid::services {

using catalog::health;

enum class source : std::uint8_t { registered, ice, deployed, actors, replicas };
inline constexpr auto source_names =
    std::to_array<std::string_view>({"registered", "ice", "deployed", "actors", "replicas"});
[[nodiscard]] constexpr std::string_view to_string(source value) {
  return source_names.at(static_cast<std::size_t>(value));
}

/// The health of an instance.
struct verdict {
  health status{health::passing};
  std::string reason{};
  bool is_idle{false};    ///< the instance is not passing yet, but is starting or would start on demand
  bool can_wake{false};   ///< a lookup of the service should wait for this instance's server to start
  bool is_asleep{false};  ///< the instance is idle until a client requests it; not part of the wire format

  friend bool operator==(const verdict&, const verdict&) = default;
};

struct transition {
  std::int64_t time_ms{0};
  health status{};
  std::string reason{};
};

struct instance {
  services::source source{};
  /// The instance's description. It contains checks only for a registered instance, and no address for an inactive
  /// adapter.
  std::shared_ptr<const catalog::registration> record{};
  services::verdict verdict{};
  std::string node{};  ///< the name of a grid node, or of a cluster node
  std::string server{};
  /// If true, the problem `service_unavailable` is suppressed for the whole service, because this instance starts on
  /// demand and has not failed, or belongs to a replica group, whose problems are reported separately.
  bool may_fail{false};
  std::vector<transition> history{};  ///< the last changes of status that this replica has seen; never empty in a view
  /// Null unless the instance is on an agent's machine or on an external host.
  std::shared_ptr<const catalog::host> host{};
  std::uint64_t created_index{0};  ///< the `view::index` at which the instance was added
  std::uint64_t modified_index{0};
  bool has_failed{false};  ///< its server has exited unexpectedly since it last passed; set only at a replica

  [[nodiscard]] const std::string& id() const noexcept { return record->instance.id; }
  [[nodiscard]] const std::string& address() const noexcept { return record->address(); }
  [[nodiscard]] std::uint16_t port() const noexcept { return record->instance.port; }
  /// The node name that Consul's clients see: the host's name, or the instance's address if it has no host.
  [[nodiscard]] const std::string& host_name() const noexcept { return host ? host->name : address(); }
  /// The agent, node or replica that must be alive for this instance to be available. Empty if there is none.
  [[nodiscard]] std::string_view machine() const noexcept {
    if (source == source::registered) {
      return host && host->role != catalog::host_role::external ? host->name : std::string_view{};
    }
    return source == source::actors ? std::string_view{} : node;
  }
  /// Whether the instance has all of `tags`, ignoring case.
  [[nodiscard]] bool has_tags(std::span<const std::string> tags) const;
};

/// Locates an instance in a `view`: the service's name in lower case, and the instance's key within that service.
using place = std::pair<std::string, std::string>;

enum class availability : std::uint8_t {
  passing,
  degraded,  ///< some instances fail or warn, but others pass or are idle
  starting,  ///< no instance passes yet, and none has failed
  idle,      ///< all instances sleep until a client requests the service
  failing,   ///< the service is unavailable
};
inline constexpr auto availability_names =
    std::to_array<std::string_view>({"passing", "degraded", "starting", "idle", "failing"});

struct service {
  std::string name{};
  std::uint64_t index{0};
  catalog::named_map<instance> instances{};  ///< never empty

  // The following members are counts of instances.
  catalog::named_map<int> by_tag{};
  std::array<int, catalog::health_names.size()> by_status{};
  std::array<int, source_names.size()> by_source{};
  int idle{0};
  int asleep{0};
  int may_fail{0};
  int wakeable{0};

  [[nodiscard]] int count(health status) const { return by_status.at(static_cast<std::size_t>(status)); }
  /// Whether clients can use the service. Problems, metrics, lists and the console all show this result.
  [[nodiscard]] services::availability availability() const;
  /// Whether this is the built-in service `consul`, whose instances are the replicas. Only Consul's clients and DNS
  /// expect to see it listed.
  [[nodiscard]] bool is_built_in() const {
    return std::cmp_equal(by_source.at(static_cast<std::size_t>(source::replicas)), instances.size());
  }
  [[nodiscard]] std::vector<std::string_view> sorted_tags() const;
  /// Returns the instances, sorted by id and then by host name.
  [[nodiscard]] std::vector<const instance*> sorted() const;
  /// Returns the instances that have an address and a status no worse than `worst`, sorted by id and then by host name.
  [[nodiscard]] std::vector<const instance*> callable(health worst) const;
};

/// A service's name and tags, without its instances. An agent has this for every service, even for those that it does
/// not subscribe to.
struct service_summary {
  std::string name{};
  std::vector<std::string> tags{};  ///< sorted
  bool is_claimed{false};           ///< the name is reserved for a deployed service

  friend bool operator==(const service_summary&, const service_summary&) = default;
};

/// A self-registered instance that is left out of the view, because its name or id is reserved for a deployed one.
struct hidden_instance {
  place at;
  services::instance instance;
};

/// The services of all sources at one moment. Copies are cheap, and any thread may read one.
///
/// An *index* is a version number of some part of the view. It is local to this replica, only rises, and is never 0.
struct view {
  catalog::named_map<service> by_name{};  ///< by name in lower case
  std::uint64_t index{1};
  std::uint64_t catalog_index{1};  ///< rises with every change except changes of health
  std::uint64_t absence_index{1};  ///< the version reported for unknown services; rises when a service is removed
  services::claims claims{};       ///< the reserved names and ids; no instance in `by_name` conflicts with them
  catalog::named_map<std::shared_ptr<const catalog::host>> hosts{};  ///< by name in lower case
  catalog::named_map<service_summary> summaries{};                   ///< by name in lower case; empty at a replica
  /// An index from each machine (`instance::machine`) to its instances. An entry is replaced whenever its instance
  /// changes.
  catalog::named_map<catalog::named_map<place>> by_machine{};
  catalog::named_map<hidden_instance> hidden{};  ///< empty at an agent
  /// An index from each `instance::host_name`, in lower case, to its instances.
  catalog::named_map<catalog::named_map<place>> by_host_name{};

  /// Finds a service by name, ignoring case. Returns null if there is none.
  [[nodiscard]] const service* find(std::string_view name) const;
  [[nodiscard]] const instance* find(const place& at) const;
  /// The instances whose `instance::machine` has this name.
  [[nodiscard]] std::vector<const instance*> instances_on(std::string_view machine) const;
  [[nodiscard]] const catalog::host* find_host(std::string_view name) const;
  /// Whether the service exists, even if this agent knows only its name and tags, and not its instances.
  [[nodiscard]] bool has(std::string_view name) const;
  [[nodiscard]] std::uint64_t index_of(std::string_view name) const;
  [[nodiscard]] std::vector<const service*> sorted() const;
};

}  // namespace muster::grid::services
