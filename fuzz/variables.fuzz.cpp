// Fuzzes the expansion of `${name}` in descriptors. The first line of the input is the text to expand. The second line
// is the value of the template parameter `p`. The other lines are the values of the variables `0`, `1` and so on.

#include "muster/grid/catalog/descriptor/variables.hpp"
#include "fuzz/target.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/invariant.hpp"

namespace fuzz_variables {
namespace {

std::string take_line(std::string_view& input) {
  std::string line{input.substr(0, input.find('\n'))};
  input.remove_prefix(std::min(input.size(), line.size() + 1));
  return line;
}

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster::grid::catalog::descriptor;
  constexpr std::size_t work_max = 1U << 16U;
  std::string_view input{reinterpret_cast<const char*>(data), size};
  const auto text = take_line(input);
  variables scope;
  scope.set_parameters({{"p", take_line(input)}});
  for (int name = 0; !input.empty(); ++name) scope.define(std::to_string(name), take_line(input));

  work_budget small_budget{work_max};
  work_budget large_budget{application_bytes_max};
  const bool is_nesting_valid = scope.check_nesting(large_budget).has_value();
  const auto expanded = scope.substitute(text, small_budget);
  if (!expanded) {
    const bool has_cycle = expanded.error().message.starts_with("variables refer to themselves");
    MUSTER_INVARIANT(!has_cycle || !is_nesting_valid, "check_nesting finds every cycle");
    return;
  }
  MUSTER_INVARIANT(expanded->size() <= 2 * work_max, "the budget bounds the result");
  MUSTER_INVARIANT(variables{}.substitute(*expanded, large_budget) == expanded,
                   "a second substitution changes nothing");
  // The second pass replaces `${node.os}` with "$" here. So the text can only get shorter.
  MUSTER_INVARIANT(substitute_deferred(*expanded, {{"node.os", "$"}}, large_budget).size() <= expanded->size(),
                   "the second pass does not expand the values that it inserts");
}

const fuzz::target registered{"variables", run};

}  // namespace
}  // namespace fuzz_variables
