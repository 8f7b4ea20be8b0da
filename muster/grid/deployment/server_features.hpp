#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/release.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::deployment {

/// Something in a descriptor that an old node would ignore, so that it would start the server wrongly.
struct server_feature {
  std::string_view name;  ///< it follows an article in messages
  bool (*is_used_by)(const descriptor::server_entry&);
  std::uint32_t protocol_version;  ///< of the first nodes that have it
  catalog::release release;        ///< of the first replicas that keep it from older nodes
};

/// Oldest first.
inline constexpr auto server_features = std::to_array<server_feature>({
    {"file of variables", descriptor::has_environment_file, node_protocol::version_with_environment_files,
     catalog::release_with::environment_files},
    {"named port", descriptor::has_named_ports, node_protocol::version_with_named_ports,
     catalog::release_with::named_ports},
});

/// Null if a node of this version can run the server.
[[nodiscard]] inline const server_feature* missing_feature(const descriptor::server_entry& server,
                                                           std::uint32_t protocol_version) {
  for (const auto& feature : server_features) {
    if (protocol_version < feature.protocol_version && feature.is_used_by(server)) return &feature;
  }
  return nullptr;
}

}  // namespace muster::deployment
