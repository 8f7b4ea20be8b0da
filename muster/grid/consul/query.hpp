#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "muster/grid/registry/published_state.hpp"
#include "muster/grid/settings/registry_settings.hpp"

namespace muster::consul {

/// What a read asks for.
struct selection {
  std::string name{};  ///< the rest of the path
  std::vector<std::string> tags{};
  bool wants_passing{false};
  bool wants_node_meta{false};  ///< nodes have none, so nothing matches

  friend auto operator<=>(const selection&, const selection&) = default;
};

/// All from which an answer is written.
struct reading {
  const registry::published_state& state;
  const config::registry_settings& settings;
  const selection& wanted;
};

/// Which index of the `services::view` covers an answer. With `none`, it is neither kept nor waited for.
enum class index_scope : std::uint8_t { none, service, catalog, all };

struct query {
  std::string_view route{};  ///< a literal
  result<std::string> (*write)(const reading&){nullptr};
  index_scope scope{};
  selection wanted{};
  std::uint64_t known_index{0};
  duration wait{};
  bool needs_master{false};
};

}  // namespace muster::consul
