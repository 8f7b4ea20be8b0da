#pragma once

#include <string>
#include <vector>

#include "muster/descriptor/contents.hpp"

namespace muster::descriptor {

/// The effect of a change of an application on its servers. Each id is in exactly one list; the lists are sorted.
struct difference {
  std::vector<std::string> added{};
  std::vector<std::string> removed{};
  std::vector<std::string> changed{};    ///< keep running, and get their new properties
  std::vector<std::string> restarted{};  ///< must stop (`needs_restart`), or move to another node
  std::vector<std::string> untouched{};

  friend bool operator==(const difference&, const difference&) = default;
};

[[nodiscard]] difference difference_of(const contents& before, const contents& after);

}  // namespace muster::descriptor
