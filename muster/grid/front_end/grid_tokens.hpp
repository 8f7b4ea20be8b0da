#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "muster/grid/catalog/tokens.hpp"
#include "muster/grid/front_end/api/routes.hpp"

/// The tokens in the replicated database (docs/reference/access.md).
namespace muster::grid::front_end {

[[nodiscard]] api::principal principal_of(const catalog::access_token& token);

/// Looks up the token's owner in `tokens`. It implements `authenticator::ports::find_token` for a process without the
/// database.
[[nodiscard]] std::optional<api::principal> owner_of_token(std::span<const catalog::access_token> tokens,
                                                           std::string_view token);

/// Completes the backend with a token generator, and with the absolute paths of the token file and the CA file.
[[nodiscard]] api::backend with_token_support(api::backend replica);

}  // namespace muster::grid::front_end
