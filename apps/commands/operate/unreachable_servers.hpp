#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "apps/commands/operate/api_client.hpp"

namespace muster::apps::operate {

/// Lets a command warn that a removed server may still be running, because the registry cannot reach its node. Create
/// the object before the change: afterwards, the registry no longer lists that server.
class unreachable_servers {
 public:
  /// Reads a list below `/api/v1/`, such as "nodes".
  using list_reader = std::function<result<json::value>(std::string_view name, const pairs& selection)>;

  /// Records the selected servers, by default all. Records none if the lists cannot be read, as with IceGrid.
  explicit unreachable_servers(list_reader read, const pairs& selection = {});

  /// Returns a warning for each unreachable node from which servers have since been removed or moved away.
  [[nodiscard]] std::vector<std::string> removal_warnings() const;

 private:
  [[nodiscard]] std::set<std::string> read_unreachable_nodes() const;

  list_reader read_;
  std::set<std::string> unreachable_before_;
  std::map<std::string, std::set<std::string>> ids_by_node_;
};

}  // namespace muster::apps::operate
