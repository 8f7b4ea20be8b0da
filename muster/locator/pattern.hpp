#pragma once

#include <string_view>

namespace muster::locator {

/// A wildcard pattern that an administrator passes to `IceGrid::Admin`, with the meaning that it has in Ice 3.7. An
/// empty pattern matches everything. The first `*` matches any characters, or none. All other characters, even a second
/// `*`, match themselves.
class pattern {
 public:
  explicit constexpr pattern(std::string_view text) noexcept
      : any_{text.empty() || text.find('*') != std::string_view::npos},
        before_{text.substr(0, text.find('*'))},
        after_{text.find('*') == std::string_view::npos ? std::string_view{} : text.substr(text.find('*') + 1)} {}

  [[nodiscard]] constexpr bool matches_everything() const noexcept { return any_ && before_.empty() && after_.empty(); }

  [[nodiscard]] constexpr bool matches(std::string_view text) const noexcept {
    if (!any_) return text == before_;
    return text.size() >= before_.size() + after_.size() && text.starts_with(before_) && text.ends_with(after_);
  }

 private:
  bool any_;  // any text may stand between `before_` and `after_`
  std::string_view before_;
  std::string_view after_;
};

}  // namespace muster::locator
