#include "muster/cluster/shape.hpp"

namespace muster::cluster {
namespace {

/// Skips the rest of the current bracketed group in `shape`, including its closing bracket.
void skip_group(std::string_view& shape) noexcept {
  for (int depth = 1; depth != 0 && !shape.empty(); shape.remove_prefix(1)) {
    if (std::string_view{"{[<("}.contains(shape.front())) ++depth;
    if (std::string_view{"}]>)"}.contains(shape.front())) --depth;
  }
}

/// Whether this character of a shape ends the comparison of the current bracketed group. '?' means that the rest is
/// unknown. '}' and '>' close groups that may have more elements in the other shape.
bool ends_comparison(char letter) noexcept { return letter == '?' || letter == '}' || letter == '>'; }

}  // namespace

bool shapes_fit(std::string_view left, std::string_view right) noexcept {
  while (!left.empty() && !right.empty()) {
    if (ends_comparison(left.front()) || ends_comparison(right.front())) {
      skip_group(left);
      skip_group(right);
    } else if (left.front() == right.front()) {
      left.remove_prefix(1);
      right.remove_prefix(1);
    } else {
      return false;
    }
  }
  return true;
}

}  // namespace muster::cluster
