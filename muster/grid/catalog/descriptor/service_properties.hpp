#pragma once

#include "muster/base/service_instance.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::descriptor {

[[nodiscard]] bool has_service_properties(const IceGrid::ServerDescriptor& server);

/// Reads a server's properties `Muster.Service.*`. The result's name is empty if the properties set only tags and
/// metadata. The port is 0 if the node chooses it.
[[nodiscard]] result<service_instance> read_service_properties(const IceGrid::ServerDescriptor& server);

}  // namespace muster::descriptor
