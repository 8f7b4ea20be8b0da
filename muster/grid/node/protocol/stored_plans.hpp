#pragma once

#include <cstdint>
#include <vector>

#include "muster/base/uuid.hpp"
#include "muster/grid/catalog/descriptor/server_plan.hpp"

namespace muster::grid::node::protocol {

/// The servers that a node starts without a replica. The order of the members is the stored format.
struct stored_plans {
  std::uint32_t format{1};
  uuid database{};
  std::vector<catalog::descriptor::server_plan> servers{};  ///< the plans as a replica sent them
};

}  // namespace muster::grid::node::protocol
