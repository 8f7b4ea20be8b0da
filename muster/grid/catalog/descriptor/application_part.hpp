#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <IceGrid/Descriptor.h>

namespace muster::grid::catalog::descriptor {

/// Identifies a part of one `ApplicationDescriptor` object. `node` points into that object. The pointer stays valid
/// when the descriptor is moved, but does not match the nodes of a copy.
struct application_part {
  enum class kind : std::uint8_t { application, replica_group, node, server, server_instance };

  kind type{kind::application};
  const IceGrid::NodeDescriptor* node{nullptr};  ///< set for a node, a server and a server instance
  std::size_t index{0};                          ///< the position in the list of groups, servers or instances

  friend auto operator<=>(const application_part&, const application_part&) = default;
};

/// Expands the application's templates and variables, and returns where each problem was found. Element i is the
/// part that caused message i of `expand_application(application).problems`.
[[nodiscard]] std::vector<application_part> parts_with_problems(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::grid::catalog::descriptor
