#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "muster/grid/catalog/descriptor/program_traits.hpp"
#include "muster/grid/catalog/release.hpp"
#include "muster/grid/node/protocol/messages.hpp"

namespace muster::deployment {

/// A descriptor feature that an old node would ignore, so that it would start the server incorrectly.
struct server_feature {
  std::string_view name;  ///< for messages; a noun without an article
  bool (*is_used_by)(const descriptor::server_entry&);
  std::uint32_t protocol_version;  ///< the first version of the node protocol that supports the feature
  catalog::release release;        ///< the first release whose replicas withhold such servers from older nodes
};

/// All features that old nodes lack, oldest first.
inline constexpr auto server_features = std::to_array<server_feature>({
    {"environment file", descriptor::has_environment_file, node_protocol::version_with_environment_files,
     catalog::release_with::environment_files},
    {"named port", descriptor::has_named_ports, node_protocol::version_with_named_ports,
     catalog::release_with::named_ports},
});

/// Returns a feature that the server needs and a node of this protocol version lacks, or null.
[[nodiscard]] inline const server_feature* missing_feature(const descriptor::server_entry& server,
                                                           std::uint32_t protocol_version) {
  for (const auto& feature : server_features) {
    if (protocol_version < feature.protocol_version && feature.is_used_by(server)) return &feature;
  }
  return nullptr;
}

}  // namespace muster::deployment
