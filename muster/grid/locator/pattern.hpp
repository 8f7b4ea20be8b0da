#pragma once

#include <string_view>

namespace muster::grid::locator {

/// A wildcard pattern that an administrator passes to `IceGrid::Admin`, with the meaning that it has in Ice 3.7. An
/// empty pattern matches everything. The first `*` matches any characters, or none. All other characters, even a second
/// `*`, match themselves.
class pattern {
 public:
  explicit constexpr pattern(std::string_view text) noexcept
      : has_wildcard_{text.empty() || text.contains('*')},
        prefix_{text.substr(0, text.find('*'))},
        suffix_{text.contains('*') ? text.substr(text.find('*') + 1) : std::string_view{}} {}

  [[nodiscard]] constexpr bool matches_everything() const noexcept {
    return has_wildcard_ && prefix_.empty() && suffix_.empty();
  }

  [[nodiscard]] constexpr bool matches(std::string_view text) const noexcept {
    if (!has_wildcard_) return text == prefix_;
    return text.size() >= prefix_.size() + suffix_.size() && text.starts_with(prefix_) && text.ends_with(suffix_);
  }

 private:
  bool has_wildcard_;  // also true for the empty pattern
  std::string_view prefix_;
  std::string_view suffix_;
};

}  // namespace muster::grid::locator
