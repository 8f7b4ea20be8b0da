#pragma once

#include <map>
#include <string>

#include "muster/grid/catalog/descriptor/server_plan.hpp"

namespace muster::grid::node {

/// Properties, grouped by the admin facet through which they are set in the server.
using properties_by_facet = std::map<std::string, std::map<std::string, std::string>>;

/// The properties to set in a running server to bring it from plan `before` to `after`. A removed property has an empty
/// value. Facets without a change are left out.
[[nodiscard]] properties_by_facet property_changes(const catalog::descriptor::server_plan& before,
                                                   const catalog::descriptor::server_plan& after);

/// Hashes all properties of the plan. The hash is stored on disk in a `running_server`, so the algorithm must not
/// change.
[[nodiscard]] std::uint64_t hash_of_properties(const catalog::descriptor::server_plan& plan);

}  // namespace muster::grid::node
