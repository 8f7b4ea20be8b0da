#include "muster/grid/catalog/descriptor/variables.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster::grid::catalog::descriptor {
namespace {

/// The text after both passes of the expansion (`substitute`, then `substitute_deferred`), or the error message.
[[nodiscard]] std::string expand_fully(const variables& scope, std::string_view text,
                                       variables::use usage = variables::use::text) {
  work_budget budget{application_bytes_max};
  const auto first_pass = scope.substitute(text, budget, usage);
  return first_pass ? substitute_deferred(*first_pass, {{"node.os", "Linux"}, {"node.data", "/${odd}"}}, budget)
                    : first_pass.error().message;
}

[[nodiscard]] std::string nesting_error(const variables& scope) {
  work_budget budget{application_bytes_max};
  const auto checked = scope.check_nesting(budget);
  return checked ? "" : checked.error().message;
}

TEST(variables, are_replaced_by_the_values_of_the_innermost_scope) {
  variables outer;
  outer.define("name", "outer");
  outer.define("dir", "/var/${name}");
  variables inner{outer};
  inner.define("name", "inner");
  EXPECT_EQ(expand_fully(outer, "${dir}/db"), "/var/outer/db");
  EXPECT_EQ(expand_fully(inner, "${dir}/db"), "/var/inner/db");
  EXPECT_EQ(expand_fully(inner, "$$ and } and { and $"), "$$ and } and { and $");
}

TEST(variables, parameters_hide_variables_except_inside_variable_values) {
  variables scope;
  scope.define("a", "variable");
  scope.define("b", "${a}");
  scope.set_parameters({{"a", "parameter"}});
  EXPECT_EQ(expand_fully(scope, "${a} ${b}"), "parameter variable");
  variables inner{scope};
  EXPECT_EQ(expand_fully(inner, "${a}"), "parameter");
  inner.set_parameters({});
  EXPECT_EQ(expand_fully(inner, "${a}"), "variable");
}

TEST(variables, lose_their_escapes_exactly_once) {
  variables scope;
  scope.define("a", "A");
  scope.define("dollar", "$");
  EXPECT_EQ(expand_fully(scope, "$${a} $$${a} $$$${a} $$$$${a}"), "${a} $A $${a} $$A");
  EXPECT_EQ(expand_fully(scope, "${node.os} $${node.os} $$${node.os}"), "Linux ${node.os} $Linux");
  EXPECT_EQ(expand_fully(scope, "${dollar}${node.os} ${dollar}{node.os}"), "$Linux ${node.os}");
  EXPECT_EQ(expand_fully(scope, "${node.data}"), "/${odd}") << "the node's values are not expanded further";
}

TEST(variables, an_error_says_why_the_expansion_failed) {
  variables scope;
  EXPECT_EQ(expand_fully(scope, "${x}"), "undefined variable `x'");
  EXPECT_EQ(expand_fully(scope, "${x"), "`${' has no closing `}'; for a literal `${', write `$${'");
  EXPECT_EQ(expand_fully(scope, "${session.id}"), "undefined variable `session.id'");
  EXPECT_EQ(expand_fully(scope, "${node.os}", variables::use::id),
            "variable `node.os' is not allowed here, because its value is not yet known at deployment");
  EXPECT_EQ(expand_fully(scope, "$$${x}", variables::use::id), "an id may not contain `$$${'");
  scope.defer_session_id();
  EXPECT_EQ(expand_fully(scope, "${session.id}"), "${session.id}");
}

TEST(variables, a_cycle_is_refused_and_listed) {
  variables outer;
  outer.define("a", "$${a} ${b}");
  EXPECT_EQ(nesting_error(outer), "");
  variables inner{outer};
  inner.define("b", "x${a}");
  EXPECT_EQ(nesting_error(inner), "variables refer to themselves: `b' -> `a' -> `b'");
  EXPECT_EQ(expand_fully(inner, "${a}"), "variables refer to themselves: `a' -> `b' -> `a'");
}

TEST(variables, nest_thirty_deep_whatever_the_order_of_their_names) {
  for (const int step : {1, -1}) {
    variables scope;
    const auto name = [&](int i) { return std::to_string(50'000 + i * step); };
    scope.define(name(1), "end");
    for (int i = 2; i <= 30; ++i) scope.define(name(i), "${" + name(i - 1) + "}");
    EXPECT_EQ(nesting_error(scope), "");
    EXPECT_EQ(expand_fully(scope, "${" + name(30) + "}"), "end");
    for (int i = 31; i <= 10'000; ++i) scope.define(name(i), "${" + name(i - 1) + "}");
    EXPECT_TRUE(nesting_error(scope).ends_with("nests more than 30 variables deep"));
    EXPECT_TRUE(expand_fully(scope, "${" + name(31) + "}").ends_with("nests more than 30 variables deep"));
  }
}

TEST(variables, that_grow_exponentially_are_refused_even_if_they_are_empty) {
  variables scope;
  scope.define("0", "");
  // Each variable is the previous one twice: `1` is "${0}${0}".
  for (int i = 1; i != 30; ++i) scope.define(std::to_string(i), fmt::format("${{{0}}}${{{0}}}", i - 1));
  EXPECT_EQ(expand_fully(scope, "${29}"), "it expands to more than 4 MiB");
}

RC_GTEST_PROP(variables, the_first_pass_is_idempotent, ()) {
  std::string text;
  for (int i = 0; i != 6; ++i) text += *rc::gen::element<std::string>("$", "$$", "{", "}", "${a}", "${node.os}", "x");
  variables scope;
  scope.define("a", *rc::gen::element<std::string>("", "$", "{", "$${"));
  work_budget budget{application_bytes_max};
  const auto first_pass = scope.substitute(text, budget);
  if (first_pass) RC_ASSERT(scope.substitute(*first_pass, budget).value() == *first_pass);
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
