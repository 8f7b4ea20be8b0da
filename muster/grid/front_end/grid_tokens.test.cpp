#include "muster/grid/front_end/grid_tokens.hpp"

#include <gtest/gtest.h>

#include "muster/grid/daemon/http/bearer_token.hpp"

namespace muster::grid::front_end {
namespace {

TEST(grid_tokens, a_list_gives_the_owner_of_a_token_but_not_of_its_hash) {
  const std::vector<catalog::access_token> tokens{{"ann", "admin", daemon::hash_of_token("one")},
                                                  {"web", "register", daemon::hash_of_token("two")}};
  const auto owner = owner_of_token(tokens, "two").value_or(api::principal{});
  EXPECT_EQ(owner.name, "web");
  EXPECT_EQ(owner.right, api::right::register_services);
  EXPECT_FALSE(owner_of_token(tokens, tokens.front().hash));
  EXPECT_FALSE(owner_of_token(tokens, ""));
}

}  // namespace
}  // namespace muster::grid::front_end
