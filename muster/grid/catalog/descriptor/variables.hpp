#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/limits.hpp"

namespace muster::grid::catalog::descriptor {

/// The variables of one scope of an application (Ice manual, "Using Descriptor Variables and Parameters"). They hide
/// those of the outer scope, which must outlive this one.
///
/// Expansion has two passes, because values such as `${node.os}` are unknown until the node runs. `substitute` is the
/// first pass, and `substitute_deferred` the second. Both use the same escape: in a run of `$` characters before `{`,
/// each `$$` stands for one `$`. So `$${a}` is the literal text `${a}`, and `$$${a}` is `$` plus the value of `a`.
class variables {
 public:
  using values = std::map<std::string, std::string, std::less<>>;
  /// What a text is used for. An `id` names something, such as a server, an adapter or an object, and has stricter
  /// rules.
  enum class use { text, id };

  variables() noexcept = default;
  /// Creates an empty scope inside `outer`, not a copy. The new scope sees the template parameters of `outer`.
  explicit variables(const variables& outer) noexcept : outer_{&outer}, parameters_{outer.parameters_} {}
  variables& operator=(const variables&) = delete;
  ~variables() = default;

  void define(std::string name, std::string value) { values_.insert_or_assign(std::move(name), std::move(value)); }
  /// Sets the parameters of a template. They replace the parameters of an enclosing template. A parameter hides a
  /// variable of the same name, except inside the value of another variable.
  void set_parameters(values parameters);
  /// Allows `${session.id}` in this scope, and leaves it in the text for `substitute_deferred`. Without this call, that
  /// variable is undefined.
  void defer_session_id() { define("session.id", ""); }

  /// Replaces each `${name}` with its value, recursively. The result still contains escapes, and the references that
  /// only the second pass can resolve, such as `${node.os}` and `${session.id}`. If `usage` is `use::id`, such a
  /// reference is an error. An error message does not say where in the application the text is.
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

/// Removes the escapes from a result of `substitute`, and replaces each `${name}` with its value from `facts`, such as
/// {"node.os", "Linux"}. It does not expand these values further. A reference that is not in `facts` remains. If
/// `budget` runs out, the result is incomplete.
[[nodiscard]] std::string substitute_deferred(std::string_view text, const variables::values& facts,
                                              work_budget& budget);
/// Removes the escapes from a result of `substitute`, but replaces no `${name}`.
[[nodiscard]] std::string without_escapes(std::string_view text);

}  // namespace muster::grid::catalog::descriptor
