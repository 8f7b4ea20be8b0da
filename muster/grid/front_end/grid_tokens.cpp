#include "muster/grid/front_end/grid_tokens.hpp"

#include <algorithm>
#include <filesystem>

#include "muster/grid/daemon/http/bearer_token.hpp"

namespace muster::grid::front_end {

api::principal principal_of(const catalog::access_token& token) {
  return {token.name, api::parse_right(token.right).value_or(api::right::none)};
}

std::optional<api::principal> owner_of_token(std::span<const catalog::access_token> tokens, std::string_view token) {
  const auto found = std::ranges::find(tokens, daemon::hash_of_token(token), &catalog::access_token::hash);
  return found != tokens.end() ? std::optional{principal_of(*found)} : std::nullopt;
}

api::backend with_token_support(api::backend replica) {
  const auto absolute_path_of = [](const std::string& file) {
    std::error_code ignored;
    return file.empty() ? file : std::filesystem::absolute(file, ignored).string();
  };
  replica.first_token_file = absolute_path_of(replica.settings.access.first_token_file);
  replica.authority_file = absolute_path_of(replica.settings.access.authority_file);
  replica.make_token = [] {
    const auto token = daemon::make_bearer_token();
    return api::new_token{token, daemon::hash_of_token(token)};
  };
  return replica;
}

}  // namespace muster::grid::front_end
