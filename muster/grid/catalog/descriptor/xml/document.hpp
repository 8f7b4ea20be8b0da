#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/xml/content_form.hpp"
#include "muster/grid/catalog/descriptor/xml/position.hpp"

namespace muster::grid::catalog::descriptor::xml {

/// An element of an XML file. The text between two tags is a child without a name.
struct element {
  position start{};
  std::string name{};
  std::vector<std::pair<std::string, std::string>> attributes{};
  std::vector<element> children{};
  std::string text{};  ///< set only in a text node, which has an empty `name`
};

struct document {
  element root;
  std::size_t tree_bytes{};  ///< roughly the memory that `root` takes
  std::string warning{};     ///< empty unless the declared encoding is probably wrong
};

/// Parses an XML file; all strings in the result are UTF-8. Replaces internal entities, but never reads external
/// entities or external DTDs. Fails with `invalid_argument` if the file is not well formed, does not match its declared
/// encoding, or exceeds a limit in bounds.hpp. The error's message begins with `file:line:column`.
[[nodiscard]] result<document> parse_document(std::string_view file, std::string_view content,
                                              content_form form = content_form::bytes);

}  // namespace muster::grid::catalog::descriptor::xml
