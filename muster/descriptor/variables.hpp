#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/descriptor/limits.hpp"

namespace muster::descriptor {

/// The variables of one scope of an application (Ice manual, "Using Descriptor Variables and Parameters"). They hide
/// those of the outer scope, which must outlive this one.
///
/// Expansion has two passes, because only a running node knows the values that describe its machine. `substitute` is
/// the first pass, and `substitute_deferred` the second. Both passes use the same escapes. In a run of `$` characters
/// before `{`, each `$$` stands for one `$`, and a remaining single `$` begins a reference.
class variables {
 public:
  using values = std::map<std::string, std::string, std::less<>>;
  enum class use { text, id };

  variables() noexcept = default;
  /// Not a copy: an empty scope inside `outer`, with the same parameters.
  explicit variables(const variables& outer) noexcept : outer_{&outer}, parameters_{outer.parameters_} {}
  variables& operator=(const variables&) = delete;
  ~variables() = default;

  void define(std::string name, std::string value) { values_.insert_or_assign(std::move(name), std::move(value)); }
  /// Sets the parameters of a template. They replace the parameters of an enclosing template. A parameter hides a
  /// variable of the same name, except inside the value of another variable.
  void set_parameters(values parameters);
  /// Leaves `${session.id}` to the second pass. Without this call, that variable is undefined.
  void defer_session_id() { define("session.id", ""); }

  /// Replaces each `${name}` with its value, recursively. The result still contains escapes, and the references that
  /// only the second pass can resolve, such as `${node.os}` and `${session.id}`. With `use::id` (the text is an id),
  /// such a reference is an error. The error says what is wrong, but not where.
  [[nodiscard]] result<std::string> substitute(std::string_view text, work_budget& budget, use usage = use::text) const;

  /// Checks that the variables of this scope, used or not, form no cycle and do not nest too deeply.
  [[nodiscard]] result<void> check_nesting(work_budget& budget) const;

 private:
  class substitution;
  class nesting_check;

  [[nodiscard]] const std::string* find(std::string_view name) const;

  const variables* outer_{nullptr};
  values values_;
  values own_parameters_;
  const values* parameters_{&own_parameters_};
};

/// Whether IceGrid defines this variable, in which case an application must not define it.
[[nodiscard]] bool is_predefined(std::string_view name) noexcept;

/// Removes the escapes from a result of `substitute`, and replaces each `${name}` that `facts` has a value for. The
/// values are not expanded. Other references remain. The result is incomplete if the budget is spent.
[[nodiscard]] std::string substitute_deferred(std::string_view text, const variables::values& facts,
                                              work_budget& budget);
/// Only removes the escapes. All references remain.
[[nodiscard]] std::string without_escapes(std::string_view text);

}  // namespace muster::descriptor
