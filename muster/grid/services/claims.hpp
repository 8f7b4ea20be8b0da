#pragma once

#include <string_view>
#include "muster/base/result.hpp"
#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::services {

/// The ids and names that are reserved for deployed instances. Registrations, dynamic adapters and actors' offers may
/// not use them. Both maps count the instances that hold a key. Copies are cheap.
struct claims {
  /// The keys are pairs of an id and an address. For Consul's clients an address is a node, on which an id is unique.
  catalog::named_map<int> ids{};
  /// Names in lower case; empty unless services are exclusive. `TAG.NAME` is held too, because DNS would answer it with
  /// a service of that name instead of the tagged instances.
  catalog::named_map<int> names{};

  /// `step` is 1 when a deployed instance is added, and -1 when it is removed.
  void count_id(const catalog::registration& deployed, int step);
  void count_names(const catalog::registration& deployed, int step);

  /// Fails with `conflict` if the instance would pose as a deployed one.
  [[nodiscard]] result<void> check(const catalog::registration& record) const;

  /// The instance's id in a key of `ids`.
  [[nodiscard]] static std::string_view id_in(std::string_view key);
};

}  // namespace muster::services
