#pragma once

#include <string>
#include <vector>

#include "muster/grid/catalog/descriptor/contents.hpp"

namespace muster::grid::catalog::descriptor {

/// What changing an application does to its servers. Each server id is in exactly one list; the lists are sorted.
struct difference {
  std::vector<std::string> added{};
  std::vector<std::string> removed{};
  std::vector<std::string> changed{};    ///< servers that keep running, and get their new properties
  std::vector<std::string> restarted{};  ///< servers that move to another node, or otherwise need a restart
  std::vector<std::string> untouched{};

  friend bool operator==(const difference&, const difference&) = default;
};

[[nodiscard]] difference difference_of(const contents& before, const contents& after);

/// The servers and services that lose their data by the change, such as "server 'a'" and "service 'b' of 'c'". A server
/// that moves to another node is among them, because it starts there with empty directories.
[[nodiscard]] std::vector<std::string> deleted_data(const contents& before, const contents& after);

}  // namespace muster::grid::catalog::descriptor
