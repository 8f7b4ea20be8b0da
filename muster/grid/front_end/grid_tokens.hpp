#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "muster/grid/catalog/tokens.hpp"
#include "muster/grid/front_end/api/routes.hpp"

/// The tokens in the replicated database (docs/reference/access.md).
namespace muster::front_end {

[[nodiscard]] api::principal principal_of(const catalog::access_token& token);

/// For `gatekeeper::ports::find_token` in a process that has only a list of the tokens.
[[nodiscard]] std::optional<api::principal> owner_of_token(std::span<const catalog::access_token> tokens,
                                                           std::string_view token);

/// Fills in the members of the backend that need entropy or the working directory.
[[nodiscard]] api::backend with_token_support(api::backend replica);

}  // namespace muster::front_end
