#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/grid/catalog/descriptor/xml/traversal.hpp"

namespace muster::grid::catalog::descriptor::xml {

/// Gives a *rule* access to the attributes and the content of one XML element. A rule is the function in grammar.hpp
/// that handles this kind of element. The rule first asks for every attribute that it knows, and then calls
/// `read_children` or `read_text` once. That call refuses any attribute that the rule has not asked for. A member
/// function that finds an error reports it to the `traversal` and returns an empty value.
class element_reader {
 public:
  element_reader(traversal& owner, const element& source) : traversal_{owner}, element_{source} {}

  [[nodiscard]] const std::string& name() const { return element_.name; }
  [[nodiscard]] position start() const { return element_.start; }
  [[nodiscard]] traversal& current_traversal() const { return traversal_; }

  [[nodiscard]] bool has(const char* attribute) { return find(attribute) != nullptr; }
  /// Returns the attribute's value, and reports an error if it is missing or empty.
  [[nodiscard]] std::string required(const char* attribute);
  [[nodiscard]] std::string optional(const char* attribute, std::string_view fallback = {});
  [[nodiscard]] bool boolean(const char* attribute, bool fallback);
  /// Returns all attributes that the caller has not read so far. After this call, `check_attributes` accepts any
  /// attribute.
  [[nodiscard]] std::map<std::string, std::string> other_attributes();
  /// Reports an error for an unknown attribute: one that the caller has not read. `read_children` and `read_text` call
  /// this function.
  void check_attributes();

  /// Runs the rule of each child element. `context` points to the descriptors that the children fill.
  void read_children(scope context);
  /// The content as text, with all its white space.
  [[nodiscard]] std::string read_text(scope context);

  template <typename... Args>
  void refuse(fmt::format_string<Args...> message, Args&&... args) {
    traversal_.refuse(start(), fmt::format(message, std::forward<Args>(args)...));
  }

 private:
  [[nodiscard]] const std::string* find(std::string_view attribute);
  [[nodiscard]] bool was_asked_for(std::string_view attribute) const;

  traversal& traversal_;
  const element& element_;
  std::vector<std::string_view> asked_attributes_;
  bool takes_any_attribute_{};
};

}  // namespace muster::grid::catalog::descriptor::xml
