#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/grid/catalog/descriptor/limits.hpp"
#include "muster/grid/catalog/descriptor/variables.hpp"

namespace muster::grid::catalog::descriptor {

/// The state that all scopes share while the templates and variables of one application are expanded.
struct expansion_state {
  work_budget budget{application_bytes_max};
  std::vector<std::string> problems{};
  std::vector<std::string> warnings{};
  std::string first_problem{};  ///< the first problem that affects the server being expanded
  bool is_over_budget{false};   ///< the size limit is exceeded, and this has been reported as a problem
};

/// A place in an application (the application itself, a node, a server, an adapter and so on), with the variables and
/// property sets that are visible there. A scope must not outlive the scope that encloses it.
///
/// A member function that finds a problem records it in the `expansion_state`, and returns an empty value instead of an
/// error. So the expansion continues, and still finds the valid servers and adapters of an invalid application.
class descriptor_scope {
 public:
  descriptor_scope(const IceGrid::ApplicationDescriptor& application, expansion_state& state);
  descriptor_scope(const descriptor_scope& application, const std::string& name, const IceGrid::NodeDescriptor& node);
  /// Creates a scope inside `outer`. `kind` and `name` describe the scope in messages. `kind` must be a literal, such
  /// as "adapter".
  descriptor_scope(const descriptor_scope& outer, std::string_view kind, std::string_view name);
  descriptor_scope(const descriptor_scope&) = delete;
  descriptor_scope& operator=(const descriptor_scope&) = delete;
  ~descriptor_scope() = default;

  [[nodiscard]] const IceGrid::ApplicationDescriptor& application() const noexcept { return application_; }
  [[nodiscard]] variables& visible_variables() noexcept { return variables_; }
  /// Changes how messages name this place, for example from `server ${id}` to `server s1` once the id is expanded.
  void set_place_name(std::string_view kind, std::string_view name);

  /// Records a problem at this place. It does not stop the expansion.
  void refuse(std::string_view reason) const;
  void refuse_value(std::string_view attribute, std::string_view reason) const;
  void warn(std::string_view reason) const;
  /// Deducts the cost of handling `size` bytes from `expansion_state::budget`. Returns false if the budget is used up;
  /// the expansion must then stop. `spend(0)` serves as a check: it deducts only a small fixed overhead.
  [[nodiscard]] bool spend(std::size_t size) const;

  // These functions substitute the variables in `value`, except `${node.*}` and `${session.id}` (see variables.hpp).
  // `attribute` is the name that messages use for the value.
  [[nodiscard]] std::string text(std::string_view value, std::string_view attribute,
                                 variables::use usage = variables::use::text) const;
  /// Substitutes variables like `text`, and also records a problem if the result is empty.
  [[nodiscard]] std::string required(std::string_view value, std::string_view attribute,
                                     variables::use usage = variables::use::text) const;
  /// Substitutes the variables in `value`, and returns the resulting integer in canonical form ("7" for "007"), or an
  /// empty string if the value is empty or invalid.
  [[nodiscard]] std::string integer(std::string_view value, std::string_view attribute) const;
  /// Substitutes the variables in a description. Unlike other values, a description without variables may be longer
  /// than `text_bytes_max`.
  [[nodiscard]] std::string description(std::string_view value) const;
  [[nodiscard]] std::vector<std::string> texts(const std::vector<std::string>& values,
                                               std::string_view attribute) const;
  [[nodiscard]] IceGrid::PropertyDescriptorSeq properties(const IceGrid::PropertyDescriptorSeq& definitions) const;

  /// Defines named property sets. They use the variables of this scope, not those of the server that refers to them.
  void define_property_sets(const IceGrid::PropertySetDescriptorDict& sets);
  /// Appends to `out` the properties of the sets that `set` refers to, in order, and then those of `set` itself.
  void flatten(const IceGrid::PropertySetDescriptor& set, IceGrid::PropertyDescriptorSeq& out) const;

 private:
  void define_variables(const IceGrid::StringStringDict& definitions);
  [[nodiscard]] std::string place() const;
  [[nodiscard]] std::optional<std::string> substitute(std::string_view value, std::string_view attribute,
                                                      variables::use usage) const;
  [[nodiscard]] const IceGrid::PropertySetDescriptor* find_property_set(const std::string& name) const;
  /// Appends to `out` the properties of the set `name` and of the sets that it refers to. Returns false on a problem.
  /// `referrers` is the chain of sets whose references led to the set `name`.
  bool append_property_set(const std::string& name, std::vector<std::string_view>& referrers,
                           IceGrid::PropertyDescriptorSeq& out) const;

  const IceGrid::ApplicationDescriptor& application_;
  expansion_state& state_;
  const descriptor_scope* outer_{nullptr};
  std::string_view kind_;
  std::string quoted_name_;
  variables variables_;
  IceGrid::PropertySetDescriptorDict property_sets_;
};

}  // namespace muster::grid::catalog::descriptor
