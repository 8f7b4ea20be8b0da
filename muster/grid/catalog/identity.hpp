#pragma once

#include <compare>
#include <string>
#include <string_view>

#include <Ice/Identity.h>

namespace muster::grid::catalog {

/// A view of the identity of an Ice object.
struct identity_view {
  std::string_view name;
  std::string_view category;

  friend bool operator==(const identity_view&, const identity_view&) = default;
  friend auto operator<=>(const identity_view&, const identity_view&) = default;

  /// True for the identity of the null proxy.
  [[nodiscard]] bool is_none() const noexcept { return name.empty() && category.empty(); }
};

[[nodiscard]] inline identity_view view_of(const Ice::Identity& id) noexcept { return {id.name, id.category}; }
[[nodiscard]] inline Ice::Identity to_identity(identity_view id) {
  return {std::string{id.name}, std::string{id.category}};
}

/// Returns `category/name`, escaped as by Ice's `identityToString` in Unicode mode. `Admin::getAllObjectInfos` matches
/// its pattern against this text.
[[nodiscard]] std::string to_text(identity_view id);

}  // namespace muster::grid::catalog
