#include "muster/grid/daemon/user_account_file.hpp"

#include <algorithm>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster::grid::daemon {
namespace {

using ::testing::HasSubstr;

TEST(user_account_file, has_an_account_and_a_user_in_each_line) {
  const auto accounts = parse_user_accounts(
      "# who runs what\n"
      "web alice\n"
      "\n"
      "  jobs \t bob  \r\n"
      "web CN=Carol Doe, O=Shop   # of the certificate\n"
      "jobs \"quoted user\"\n"
      "old dave\n"
      "new dave",
      "accounts");
  ASSERT_TRUE(accounts) << accounts.error().message;
  EXPECT_EQ(*accounts, (user_accounts{{"alice", "web"},
                                      {"bob", "jobs"},
                                      {"CN=Carol Doe, O=Shop", "web"},
                                      {"\"quoted user\"", "jobs"},
                                      {"dave", "new"}}));
}

// The text has no '#', so a parser that searched all the remaining text for one at each line would take quadratic time.
TEST(user_account_file, with_millions_of_lines_is_parsed_without_hanging) {
  const auto accounts = parse_user_accounts(std::string(user_account_file_bytes_max / 2, '\n') + "web alice", "file");
  ASSERT_TRUE(accounts);
  EXPECT_EQ(accounts->at("alice"), "web");
}

TEST(user_account_file, names_the_invalid_line) {
  const auto accounts = parse_user_accounts("web alice\n\njobs # bob\n", "/etc/accounts");
  ASSERT_FALSE(accounts);
  EXPECT_EQ(accounts.error().code, errc::invalid_argument);
  EXPECT_EQ(accounts.error().message,
            "/etc/accounts line 3: 'jobs' has no user; expected an account, a space and a user");
}

TEST(user_account_file, is_named_in_the_error_if_it_is_missing) {
  const auto accounts = load_user_accounts("/nowhere/accounts");
  ASSERT_FALSE(accounts);
  EXPECT_THAT(accounts.error().message, HasSubstr("/nowhere/accounts"));
}

RC_GTEST_PROP(user_account_file, is_read_or_refused_with_any_content, (const std::string& text)) {
  const auto accounts = parse_user_accounts(text, "accounts");
  RC_ASSERT((!accounts || std::ranges::none_of(*accounts, [](const auto& entry) { return entry.second.empty(); })));
}

}  // namespace
}  // namespace muster::grid::daemon
