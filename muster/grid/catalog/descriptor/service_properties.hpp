#pragma once

#include "muster/base/service_instance.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::grid::catalog::descriptor {

[[nodiscard]] bool has_service_properties(const IceGrid::ServerDescriptor& server);

/// Reads a server's properties `Muster.Service.*`. The result's name is empty if the properties set only tags and
/// metadata. The port is 0 if the node chooses it.
[[nodiscard]] result<service_instance> read_service_properties(const IceGrid::ServerDescriptor& server);

/// Whether the server need not listen on its service's port, as with `muster run --check none`.
[[nodiscard]] inline bool is_unchecked(const property_source& value_of) {
  return value_of("Muster.Check.Implied") == "0" && value_of("Muster.Check").empty();
}

}  // namespace muster::grid::catalog::descriptor
