#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/catalog/state.hpp"
#include "sim/whole_grid/run_state.hpp"

namespace muster::sim::whole_grid {

/// A *program* is the copy of an application on one machine. Each change of it gives it a version that no program has
/// had. Version 0 means that it is not deployed.
using version = std::uint64_t;

struct program {
  std::string application;
  node_index machine{};

  /// That of its server.
  [[nodiscard]] std::string id() const { return fmt::format("{}-{}", application, machine_names.at(machine)); }

  friend auto operator<=>(const program&, const program&) = default;
};

/// The versions of the deployed or running programs, by their ids.
using versions = std::map<std::string, version>;

[[nodiscard]] inline version version_in(const versions& all, const std::string& id) {
  const auto found = all.find(id);
  return found == all.end() ? 0 : found->second;
}

[[nodiscard]] IceGrid::ApplicationDescriptor descriptor_of(const std::string& application,
                                                           const std::map<node_index, version>& copies);
/// In the form of `muster run`.
[[nodiscard]] IceGrid::ApplicationDescriptor descriptor_with_copies(const std::string& application, version number,
                                                                    const std::set<node_index>& copies);
[[nodiscard]] versions versions_in(const grid::catalog::state& stored);
/// 0 if the plan's command is none that `descriptor_of` makes.
[[nodiscard]] version version_of(const grid::catalog::descriptor::server_plan& plan);

/// Each program has one named port.
inline constexpr const char* port_name = "http";

}  // namespace muster::sim::whole_grid
