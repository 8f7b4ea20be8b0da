#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include "muster/base/result.hpp"

namespace re2 {
class RE2;  // NOLINT(readability-identifier-naming)
}

/// The syntax tree of a filter expression, and its parser.
namespace muster::grid::front_end::consul {

/// A literal in a filter: its text, and its value as a number and as a boolean if it can be read that way.
struct filter_literal {
  std::string text{};
  std::optional<long double> number{};
  std::optional<bool> truth{};
};

/// A test of the field that a selector names.
struct filter_test {
  enum class operation : std::uint8_t { equals, is_empty, is_nil, contains, matches };

  std::vector<std::string> path{};
  operation asks{};
  /// Set for `!=`, `not in` and the like. Unlike a `not` before the test, this negation applies to each element of a
  /// list through which `path` passes.
  bool is_negated{false};
  filter_literal value{};
  std::shared_ptr<const re2::RE2> pattern{};
};

struct filter_expression {
  enum class kind : std::uint8_t { all_of, any_of, none_of, test, for_any, for_all };

  kind form{kind::all_of};
  std::vector<filter_expression> operands{};
  filter_test test{};  ///< for `for_any` and `for_all`, its path leads to the list or map
  /// The loop variables of `for_any` and `for_all`: one name, or two for the key and the value.
  std::vector<std::string> names{};
};

/// Parses a filter into its tree. Fails with `invalid_argument` for bad syntax, or if a limit of `filter` is exceeded.
[[nodiscard]] result<filter_expression> parse_filter_expression(std::string_view text);

}  // namespace muster::grid::front_end::consul
