#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::sim::replicas {

/// A second, minimal implementation of the catalog: the objects, adapters and applications after a sequence of
/// successful changes. It shares no code with `grid::catalog::apply`, so a comparison with it also reveals bugs in that
/// function, such as a lost entry or a removed entry that reappears.
class model {
 public:
  void apply(const grid::catalog::change& change);
  /// Describes the first difference between the model and `actual`; empty if there is none.
  [[nodiscard]] std::string compare(const grid::catalog::state& actual) const;

 private:
  using identity = std::pair<std::string, std::string>;  ///< name and category

  std::map<identity, bytes> object_proxies_;
  std::map<std::string, bytes, std::less<>> adapter_proxies_;
  std::map<std::string, std::string, std::less<>> groups_of_adapters_;
  std::map<std::string, std::set<identity>, std::less<>> applications_;  ///< each application's objects
};

}  // namespace muster::sim::replicas
