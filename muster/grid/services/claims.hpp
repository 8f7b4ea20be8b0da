#pragma once

#include <string_view>
#include "muster/base/result.hpp"
#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::grid::services {

/// The instance ids and service names that are reserved for deployed servers. Instances that register themselves,
/// including dynamic adapters and actors, may not use them. Each map's value is the number of deployed instances that
/// use the key. Copies are cheap.
struct claims {
  /// The reserved instance ids. Each key combines an id and an address, because Consul's clients see an address as a
  /// node, and an id is unique only within a node.
  catalog::named_map<int> ids{};
  /// The reserved service names, in lower case; empty unless `Muster.Registry.Services.Exclusive` is set. `TAG.NAME` is
  /// reserved too, because in DNS a service with that name would hide the tagged instances of `NAME`.
  catalog::named_map<int> names{};
  bool reserves_names{false};  ///< the value of that property; set only at a replica

  /// Updates the reservation of an instance's id. `step` is 1 when a deployed instance is added, and -1 when it is
  /// removed.
  void count_id(const catalog::registration& deployed, int step);
  void count_names(const catalog::registration& deployed, int step);

  /// Fails with `conflict` if the instance uses a name or an id that is reserved for a deployed instance.
  [[nodiscard]] result<void> check(const catalog::registration& record) const;

  /// Extracts the instance id from a key of `ids`.
  [[nodiscard]] static std::string_view id_in(std::string_view key);
};

}  // namespace muster::grid::services
