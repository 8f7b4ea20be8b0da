#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/deployment/grid_state.hpp"

namespace muster::grid::services {

/// Lets clients find the *kept* servers, which nodes still run although the database lacks their deployment
/// (`missing_changes::kept_servers`). It adds them to copies of the catalog and of the nodes' state, which are never
/// stored. A kept server may use a name only if that name is free or belongs to the server's own application. Sans-IO,
/// and owned by one strand.
class kept_programs {
 public:
  /// Limits how many servers without a deployment in the database are shown to clients, because each change of the
  /// database or of a server processes all of them.
  static constexpr std::size_t servers_max = 1000;

  /// `instance_name` is the Ice identity category that is reserved for the registry's own objects.
  explicit kept_programs(std::string instance_name) : instance_name_{std::move(instance_name)} {}

  /// Adds to `stored` and `grid` the servers that nodes still run although the database lacks them. Returns false, and
  /// changes nothing, if there are none.
  bool add_to(catalog::state& stored, deployment::grid_state& grid);

  /// Whether `add_to` created this entry, for a server that still runs although the database lacks it.
  [[nodiscard]] static bool is_kept(const catalog::descriptor::server_entry& server) noexcept;

 private:
  struct program {
    std::string id;
    std::string node;
    node::protocol::server_names names;
  };

  void follow_nodes(const deployment::grid_state& grid);
  void follow_applications(const catalog::state& stored);
  /// Adds one server that the database lacks to `stored` and `grid`. Both already include the servers from earlier
  /// calls.
  void add_program(const program& kept, catalog::state& stored, deployment::grid_state& grid);
  [[nodiscard]] bool take_name(const std::string& name, const std::string& application);

  std::string instance_name_;
  decltype(deployment::grid_state::missing_changes) told_;
  std::map<std::pair<std::string, std::string>, program> programs_;  ///< by node and id
  catalog::application_map applications_;
  /// Maps each name of a service, replica group or adapter, in lower case, to the applications that use it.
  std::map<std::string, std::set<std::string>> owners_;
  bool are_owners_current_{false};
};

}  // namespace muster::grid::services
