#include "muster/grid/catalog/tokens.hpp"

#include <gtest/gtest.h>

namespace muster::grid::catalog {
namespace {

TEST(adding_a_token, says_whether_the_name_or_the_hash_is_taken) {
  token_map stored;
  std::vector<row> rows;
  const auto error_of_adding = [&](const std::string& name, char hash_digit) {
    const put_token added{access_token{name, "read", std::string(64, hash_digit)}};
    const auto outcome = apply_token(stored, added, /*serial=*/1, rows);
    return outcome ? std::string{} : outcome.error().message;
  };
  ASSERT_EQ(error_of_adding("a", '1'), "");

  EXPECT_EQ(error_of_adding("a", '2'), "a token named 'a' exists already");
  EXPECT_EQ(error_of_adding("b", '1'),
            "token 'b' was not added, because it has the same hash as token 'a'; give each token its own secret");
  EXPECT_EQ(stored.size(), 1U);
}

}  // namespace
}  // namespace muster::grid::catalog
